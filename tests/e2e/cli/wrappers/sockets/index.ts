// Echoes what a TLS server and the sender of a datagram send.
import { K32_ERR_CONNRESET, K32_NET_READABLE, K32_NET_UDP, K32_NET_WRITABLE, Socket, log } from "./kube32";

const client = new Socket(1);
const sender = new Socket(2);

function echo(socket: Socket): i32 {
  const status = socket.status();
  return status == (K32_NET_READABLE | K32_NET_WRITABLE) ? socket.sendBytes(socket.receive().bytes) : status;
}

export function k32_init(): i32 {
  const error = client.connect("db.example", 5432);
  return error != 0 ? error : client.startTls("db.example");
}

export function k32_tick(uptimeMs: u32): i32 {
  sender.accept(7, K32_NET_UDP);
  echo(sender);
  if (echo(client) == K32_ERR_CONNRESET && client.close() == 0) log("closed");
  return 0;
}
