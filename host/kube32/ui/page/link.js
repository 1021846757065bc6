// The way to the local server. The key came with the address and is kept for this port; cookies alone open nothing.

import { COMMAND_TIMEOUT_MS, noteServerTime, serverTime } from "./clock.js";

const KEY = "kube32-key";
// The server sends a line at least every two seconds.
const SILENCE_MS = 7000;

function ownKey() {
  const given = location.hash.slice(1);
  if (given) {
    localStorage.setItem(KEY, given);
    history.replaceState(null, "", "/");
  }
  return localStorage.getItem(KEY) ?? "";
}

const headers = { "X-Kube32-Key": ownKey() };

// Sends what a button does. Throws an Error with the cluster's own words if it is refused.
// `at` is the time of the click. Kairon's dashboard has no feed, so its commands have no time and no limit.
export async function act(path, body = {}, at = serverTime()) {
  const signal = at && AbortSignal.timeout(COMMAND_TIMEOUT_MS);
  let response;
  try {
    response = await fetch(at ? `${path}?at=${at}` : path, { method: "POST", headers, body: JSON.stringify(body), signal });
  } catch {
    throw new Error(`${document.documentElement.dataset.program ?? "kube32-cli ui"} is not responding`);
  }
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

export const path = (...parts) => parts.map(encodeURIComponent).join("/");

// `verb` is start or stop.
export const operateSequence = (rules, name, verb) => act(`/api/rules/${path(rules.namespace, rules.pod, verb)}`, { name });

// Calls `told` with each piece of text as it arrives, until the stream ends. The first piece is empty.
export async function read(url, told, signal) {
  const response = await fetch(url, { headers, signal });
  if (!response.ok) throw Object.assign(new Error(await response.text()), { code: response.status });
  told("");
  const decoder = new TextDecoder();
  for (const reader = response.body.getReader(); ;) {
    const { done, value } = await reader.read();
    if (done) return;
    told(decoder.decode(value, { stream: true }));
  }
}

// The same for a stream of JSON lines. `heard` is called for each piece.
export function readLines(url, told, signal, heard = () => {}) {
  let rest = "";
  return read(url, (text) => {
    heard();
    const lines = (rest + text).split("\n");
    rest = lines.pop();
    for (const line of lines) told(JSON.parse(line));
  }, signal);
}

// Follows the feed for ever. `told` gets each line, `lost` the reason whenever the server does not answer.
export async function follow(told, lost) {
  for (;;) {
    const stop = new AbortController();
    let silence;
    const listen = () => {
      clearTimeout(silence);
      silence = setTimeout(() => stop.abort(), SILENCE_MS);
    };
    listen();
    try {
      await readLines("/api/feed", (line) => {
        noteServerTime(line.now);
        told(line);
      }, stop.signal, listen);
      lost("");
    } catch (error) {
      lost(error.code === 403 ? error.message : "");
    }
    clearTimeout(silence);
    await new Promise((go) => setTimeout(go, 1000));
  }
}
