// Requests to the page's pod, in the place of the web UI's link.js.
// Each request is signed with a nonce of the pod, so neither the password nor the key leaves the browser.

import { COMMAND_TIMEOUT_MS, serverTime } from "./clock.js";
import { forgetOutput, parsed, problemOf } from "./items.js";
import { hmac } from "./signer.js";

const KEY = `kube32-key ${location.pathname}`;
const READ_TIMEOUT_MS = 15_000;
const ATTEMPTS = 3;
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

const textOf = (body) => new TextDecoder().decode(body);
// The unused nonce that the last response has named.
let nextNonce = null;

async function post(query, parts, signal) {
  const body = await new Blob(parts).arrayBuffer();
  const response = await fetch(`?${query}`, { method: "POST", headers, body, signal });
  nextNonce = response.headers.get("Next-Nonce") ?? nextNonce;
  return { status: response.status, body: await response.arrayBuffer() };
}

// The pod has not acted on a request whose nonce is stale, so that request can be repeated.
async function postSigned(operation, rest, key, signal) {
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    let nonce = nextNonce;
    nextNonce = null;
    if (!nonce) {
      const issued = await post("nonce", [], signal);
      if (issued.status !== 200) break;
      nonce = textOf(issued.body);
    }
    const query = `${operation}&nonce=${nonce}`;
    const response = await post(query, [await hmac(key, query, "\n", rest), "\n", rest], signal);
    if (response.status !== 401 || textOf(response.body) !== "stale") return response;
  }
  return { status: 0 };
}

// Returns the status and the body. The status is 0 if there is no whole response. Without a key, the request is unsigned.
export async function ask(operation, rest = "", key = storage[KEY], timeoutMs = READ_TIMEOUT_MS) {
  const stop = new AbortController();
  const timer = setTimeout(() => stop.abort(), timeoutMs);
  try {
    const canSign = key && globalThis.WebAssembly;
    return await (canSign ? postSigned(operation, rest, key, stop.signal) : post(operation, ["\n", rest], stop.signal));
  } catch {
    return { status: 0 };
  } finally {
    clearTimeout(timer);
  }
}

// Returns why it failed, or "".
export async function logIn(password) {
  if (!globalThis.WebAssembly) return "The login needs WebAssembly. Turn off Lockdown Mode, or a similar setting, for this page.";
  const { status, body } = await ask("login", "", password);
  if (status === 401) return "The password is wrong.";
  if (status === 429) return `There were too many wrong passwords. Try again in ${textOf(body)} s.`;
  if (status !== 200) return "The board is not responding.";
  storage[KEY] = await hmac(password, body);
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
  if (status === 409) throw new Error(textOf(body));
  if (status !== 200) throw new Error(CAUSES[status] ?? "The rules are not responding.");
}
