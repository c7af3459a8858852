//! Compiles the messages of etcd for `trivet bench --target etcd`, if the cargo feature `peers` is on.

fn main() -> Result<(), Box<dyn std::error::Error>> {
    println!("cargo:rerun-if-changed=etcd.proto");
    #[cfg(feature = "peers")]
    {
        let etcd = protox::compile(["etcd.proto"], ["."])?;
        tonic_prost_build::configure().bytes(".").build_transport(true).build_server(false).compile_fds(etcd)?;
    }
    Ok(())
}
