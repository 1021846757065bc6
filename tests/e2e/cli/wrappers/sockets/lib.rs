//! Echoes what a TLS server and the sender of a datagram send.
mod kube32;
use kube32::{abi, Error, Protocol, Socket};

const CLIENT: Socket = Socket(1);
const SENDER: Socket = Socket(2);

fn echo(socket: Socket) -> kube32::Result<()> {
    if socket.is_readable()? && socket.is_writable()? {
        socket.send(socket.receive(&mut [0; 16])?)?;
    }
    Ok(())
}

#[no_mangle]
pub extern "C" fn k32_init() -> i32 {
    let opened = CLIENT.connect("db.example", 5432, Protocol::Tcp).and_then(|_| CLIENT.start_tls("db.example", b""));
    opened.err().map_or(0, |error| error.0)
}

#[no_mangle]
pub extern "C" fn k32_tick(_uptime_ms: u32) -> i32 {
    let _ = SENDER.accept(7, Protocol::Udp);
    let _ = echo(SENDER);
    if echo(CLIENT) == Err(Error(abi::K32_ERR_CONNRESET)) && CLIENT.close().is_ok() {
        kube32::log("closed");
    }
    0
}
