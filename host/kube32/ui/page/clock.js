// Estimates the clock of the server that takes the commands. Each command names the time of its tap on that clock,
// and the server refuses one that arrives late. Closing the connection would not stop a request that is in a socket.

// Longer than the server takes to carry a command out or to refuse it.
export const COMMAND_TIMEOUT_MS = 12_000;
let offset;

export function noteServerTime(milliseconds) {
  offset = milliseconds - Date.now();
}

// It is undefined until the server has told its time.
export const serverTime = () => (offset === undefined ? undefined : Date.now() + offset);
