// The text console (xterm.js) and the VNC console (noVNC). Each returns the function that disconnects it.

import { send, sheet } from "./dialogs.js";
import { el, write } from "./dom.js";

async function text(screen, url, report) {
  const { Terminal } = await import("/libraries/@xterm/xterm/lib/xterm.mjs");
  screen.before(el("link", { rel: "stylesheet", href: "/libraries/@xterm/xterm/css/xterm.css" }));
  // Links that a guest prints are not followed.
  const terminal = new Terminal({ linkHandler: { activate() {} } }), socket = new WebSocket(url);
  socket.binaryType = "arraybuffer";
  socket.onmessage = (event) => terminal.write(new Uint8Array(event.data));
  socket.onopen = () => report("Connected");
  socket.onclose = () => report("Disconnected");
  terminal.onData((keys) => socket.readyState === WebSocket.OPEN && socket.send(keys));
  terminal.open(screen);
  terminal.focus();
  return () => {
    socket.close();
    terminal.dispose();
  };
}

async function vnc(screen, url, report) {
  const { default: RFB } = await import("/libraries/@novnc/novnc/core/rfb.js");
  const client = new RFB(screen, url);
  client.scaleViewport = true;
  client.addEventListener("connect", () => report("Connected"));
  client.addEventListener("disconnect", () => report("Disconnected"));
  client.focus();
  return () => client.disconnect();
}

export async function openConsole(action, row, label) {
  const url = `${location.origin.replace("http", "ws")}${await send(action, row)}`;
  const screen = el("div", { class: "guest-screen" }), status = el("p", { role: "status" }, "Connecting");
  const dialog = sheet(`${label}: ${row.name}`, status, screen);
  const disconnect = await (action === "vnc" ? vnc : text)(screen, url, (state) => write(status, state));
  if (dialog.open) dialog.addEventListener("close", disconnect);
  else disconnect();
}
