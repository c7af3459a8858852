//! Loopback ports that no other test uses, in this process or in another.
//!
//! A port must stay reserved while its node is down. So a process reserves a block of TCP ports by binding the UDP port
//! with the block's first number. The kernel grants that port to one process, whatever its user, and frees it when the
//! process ends.

use std::net::{Ipv4Addr, UdpSocket};
use std::ops::Range;
use std::sync::Mutex;

use tokio::net::TcpSocket;

/// These ports lie below the range from which the kernel draws outgoing ports.
const PORTS: Range<u16> = 20_000..32_000;
const PORTS_PER_BLOCK: u16 = 32;

struct Block {
    _reservation: UdpSocket,
    unused: Range<u16>,
}

/// A free loopback port, which stays reserved until this process ends.
pub fn free_port() -> u16 {
    static RESERVED: Mutex<Vec<Block>> = Mutex::new(Vec::new());
    let mut reserved = RESERVED.lock().expect("a block of ports is free");
    loop {
        match reserved.last_mut().and_then(|block| block.unused.find(|&port| is_free(port))) {
            Some(port) => return port,
            None => reserved.push(reserve_block()),
        }
    }
}

/// Like [`free_port`], for `count` consecutive ports. Returns the first one.
pub fn free_ports(count: u16) -> u16 {
    let mut found = 0..0;
    while found.len() < usize::from(count) {
        let port = free_port();
        found = if port == found.end { found.start..port + 1 } else { port..port + 1 };
    }
    found.start
}

fn reserve_block() -> Block {
    // Processes begin at different blocks, so that a test seldom gets the ports of one that has just ended.
    let mut starts: Vec<u16> = PORTS.step_by(PORTS_PER_BLOCK.into()).collect();
    let first = std::process::id() as usize % starts.len();
    starts.rotate_left(first);

    let reserve = |start: u16| {
        let reservation = UdpSocket::bind((Ipv4Addr::LOCALHOST, start)).ok()?;
        Some(Block { _reservation: reservation, unused: start..start + PORTS_PER_BLOCK })
    };
    starts.into_iter().find_map(reserve).expect("a block of ports is free")
}

/// The probe does not listen: a child that another thread is starting holds a copy of it for a moment, and a listening
/// copy would block the port.
fn is_free(port: u16) -> bool {
    let probe = TcpSocket::new_v4().expect("a socket");
    probe.set_reuseaddr(true).expect("a socket takes this option");
    probe.bind((Ipv4Addr::LOCALHOST, port).into()).is_ok()
}

#[test]
fn a_reserved_block_and_a_port_in_use_are_not_given_out() {
    let first = reserve_block();
    let second = reserve_block();
    assert_ne!(first.unused, second.unused);

    let port = free_port();
    assert!(!first.unused.contains(&port) && !second.unused.contains(&port));
    let _listener = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, port)).expect("the port is free");
    assert!(!is_free(port));
}
