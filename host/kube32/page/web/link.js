// Requests to the page's pod, in the place of the web UI's link.js.
// The key is not a cookie, which the browser would also send to the board's other ports, and for other sites.

import { COMMAND_TIMEOUT_MS, serverTime } from "./clock.js";
import { forgetOutput, parsed, problemOf } from "./items.js";

const KEY = `kube32-key ${location.pathname}`;
const READ_TIMEOUT_MS = 15_000;
const CAUSES = {
  0: "The board did not confirm the command, and will not carry it out later.",
  400: "The value is too long, or has a control character.",
  401: "Log in again.",
  408: "The command reached the board too late, so nothing was changed.",
};
const headers = { "Content-Type": document.documentElement.dataset.contentType };

// A browser that blocks storage keeps the key only while the page is open.
function openStorage() {
  try {
    return localStorage ?? {};
  } catch {
    return {};
  }
}

const storage = openStorage();

// Returns the status and the body. The status is 0 if there is no whole response.
export async function ask(operation, rest = "", credential = storage[KEY] ?? "", timeoutMs = READ_TIMEOUT_MS) {
  const stop = new AbortController();
  const timer = setTimeout(() => stop.abort(), timeoutMs);
  try {
    const body = await new Blob([credential, "\n", rest]).arrayBuffer();
    const response = await fetch(`?${operation}`, { method: "POST", headers, body, signal: stop.signal });
    return { status: response.status, body: await response.arrayBuffer() };
  } catch {
    return { status: 0 };
  } finally {
    clearTimeout(timer);
  }
}

// Returns why it failed, or "".
export async function logIn(password) {
  const { status, body } = await ask("login", "", password);
  const text = new TextDecoder().decode(body);
  if (status === 401) return "The password is wrong.";
  if (status === 429) return `There were too many wrong passwords. Try again in ${text} s.`;
  if (status !== 200) return "The board is not responding.";
  storage[KEY] = text;
  return "";
}

export const logOut = () => delete storage[KEY];

export const path = (...parts) => parts.join("/");

let refresh;

// `callback` returns a promise of the next refresh of the page.
export const afterCommands = (callback) => (refresh = callback);

// A command is pending until the page shows its result. It may change these named `outputs`.
async function command(operation, rest, outputs = []) {
  const response = await ask(`${operation}&at=${serverTime()}`, rest, undefined, COMMAND_TIMEOUT_MS);
  outputs.forEach(forgetOutput);
  const refreshed = refresh();
  if (response.status) await refreshed;
  return response;
}

// Sends a command to the Device whose name ends the path. Throws an Error with the cause if that fails.
export async function act(target, action) {
  const device = target.split("/").pop();
  const outputs = Object.keys(action).map((member) => `${device}.${member}`);
  const { status, body } = await command("command", `${device}\n${JSON.stringify(action)}`, outputs);
  const report = parsed(body);
  if (status !== 200 || !(report?.ok || report?.output)) throw new Error(CAUSES[status] ?? problemOf(report));
}

// `verb` is start or stop. Throws an Error with the cause if that fails.
export async function operateSequence(_rules, name, verb) {
  const { status, body } = await command(verb, name);
  if (status === 409) throw new Error(new TextDecoder().decode(body));
  if (status !== 200) throw new Error(CAUSES[status] ?? "The rules are not responding.");
}
