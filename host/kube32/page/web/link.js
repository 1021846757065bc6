// Requests to the page's pod, in the place of the web UI's link.js.
// The key is not a cookie, which the browser would also send to the board's other ports, and for other sites.

import { forgetOutput, parsed, problemOf } from "./items.js";

const KEY = `kube32-key ${location.pathname}`;
const TIMEOUT_MS = 15_000;
const CAUSES = { 0: "The board did not respond. It may still have carried out the command.", 400: "The value is too long, or has a control character.", 401: "Log in again." };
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
export async function ask(operation, rest = "", credential = storage[KEY] ?? "") {
  const stop = new AbortController();
  const timer = setTimeout(() => stop.abort(), TIMEOUT_MS);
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

// Sends a command to the Device whose name ends the path. Throws an Error with the cause if that fails.
export async function act(target, action) {
  const device = target.split("/").pop();
  const { status, body } = await ask("command", `${device}\n${JSON.stringify(action)}`);
  for (const member of Object.keys(action)) forgetOutput(`${device}.${member}`);
  dispatchEvent(new Event("commanded"));
  const report = parsed(body);
  if (status === 200 && (report?.ok || report?.output)) return { heldBy: report.held_by };
  throw new Error(CAUSES[status] ?? problemOf(report));
}

// `verb` is start or stop. Throws an Error with the cause if that fails.
export async function operateSequence(_rules, name, verb) {
  const { status, body } = await ask(verb, name);
  dispatchEvent(new Event("commanded"));
  if (status === 409) throw new Error(new TextDecoder().decode(body));
  if (status !== 200) throw new Error(CAUSES[status] ?? "The rules are not responding.");
}
