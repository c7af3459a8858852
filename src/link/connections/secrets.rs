//! Reads the secrets of a connection before each request, so that a rotation needs no restart.
//!
//! Errors name the field and not its path, because an operator may have written the secret itself there.

use std::fs::File;
use std::io::Read;
use std::os::unix::fs::FileTypeExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;
use trivet_base::runtime::spawn_blocking;

/// Maximum size of a secret or a token.
const SECRET_BYTES_MAX: u64 = 16 << 10;
/// Maximum size of a file of certificates.
const CA_BYTES_MAX: u64 = 1 << 20;

/// The files that a connection names.
#[derive(Clone, PartialEq, Eq)]
pub struct SecretFiles {
    /// The field `secret_file`: the key that signs requests.
    pub secret: Option<PathBuf>,
    /// The field `second_secret_file`: the other key during a rotation.
    pub second_secret: Option<PathBuf>,
    /// The field `token_file`: a bearer token.
    pub token: Option<PathBuf>,
    /// The field `password_file`: the password of a login.
    pub password: Option<PathBuf>,
    /// The field `ca_file`: the trusted authorities.
    pub ca: Option<PathBuf>,
}

/// The contents of the [`SecretFiles`], each without its final line break. No content is empty.
#[derive(PartialEq, Eq)]
pub struct Secrets {
    /// The key that signs requests.
    pub secret: Option<Vec<u8>>,
    /// The key of a second signature, during a rotation.
    pub second_secret: Option<Vec<u8>>,
    /// Sent as `Authorization: Bearer`, if the connection has one.
    pub token: Option<Vec<u8>>,
    /// The password of a login.
    pub password: Option<Vec<u8>>,
    /// The certificates of the trusted authorities, in PEM format.
    pub ca: Option<Vec<u8>>,
}

impl SecretFiles {
    /// Reads all files on a blocking thread. An empty or oversized file is an error.
    pub async fn load(&self) -> Result<Secrets, String> {
        let files = self.clone();
        spawn_blocking(move || files.read()).await.map_err(|_| "reading the secrets was interrupted")?
    }

    fn read(&self) -> Result<Secrets, String> {
        let one = |field: &str, path: &Option<PathBuf>, bytes_max| {
            let Some(path) = path else { return Ok(None) };
            let bytes = read(path, bytes_max).map_err(|why| format!("cannot use `{field}`: {why}"))?;
            match bytes.strip_suffix(b"\r\n").or(bytes.strip_suffix(b"\n")).unwrap_or(&bytes) {
                [] => Err(format!("the file of `{field}` is empty: fill it")),
                content => Ok(Some(content.to_vec())),
            }
        };

        Ok(Secrets {
            secret: one("secret_file", &self.secret, SECRET_BYTES_MAX)?,
            second_secret: one("second_secret_file", &self.second_secret, SECRET_BYTES_MAX)?,
            token: one("token_file", &self.token, SECRET_BYTES_MAX)?,
            password: one("password_file", &self.password, SECRET_BYTES_MAX)?,
            ca: one("ca_file", &self.ca, CA_BYTES_MAX)?,
        })
    }
}

/// Caches a client, and rebuilds it when its secrets change.
pub struct ReloadingClient<T>(Arc<Load<T>>);

type Load<T> = dyn Fn() -> Result<Arc<T>, String> + Send + Sync;

impl<T: Send + Sync + 'static> ReloadingClient<T> {
    /// Reads no file yet. `build` may block.
    pub fn new(files: SecretFiles, build: impl Fn(&Secrets) -> Result<T, String> + Send + Sync + 'static) -> Self {
        let last = Mutex::new(None::<(Secrets, Arc<T>)>);
        ReloadingClient(Arc::new(move || {
            let mut last = last.lock();
            let secrets = files.read()?;
            let client = match last.take() {
                Some((known, client)) if known == secrets => client,
                _ => Arc::new(build(&secrets)?),
            };
            *last = Some((secrets, client.clone()));
            Ok(client)
        }))
    }

    /// The client for the current secrets.
    pub async fn get(&self) -> Result<Arc<T>, String> {
        let load = self.0.clone();
        spawn_blocking(move || load()).await.map_err(|_| "reading the secrets was interrupted")?
    }
}

/// Reads a file without the byte order mark that some editors add.
pub fn read(path: &Path, bytes_max: u64) -> Result<Vec<u8>, String> {
    if path.metadata().is_ok_and(|file| file.file_type().is_fifo()) {
        return Err("it is a pipe, which cannot be read again: use a file".into());
    }

    let mut bytes = Vec::new();
    let read = File::open(path).and_then(|file| file.take(bytes_max + 1).read_to_end(&mut bytes));
    if read.map_err(|error| format!("{error}: check its path and its permissions"))? as u64 > bytes_max {
        return Err(format!("it is larger than {} KiB: check its path", bytes_max >> 10));
    }
    Ok(bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&bytes).to_vec())
}
