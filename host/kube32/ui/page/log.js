// The log in a pod's panel. It resumes after a restart, a migration or a lost connection, and shows each line once.

import { $, write } from "./dom.js";
import { path, read } from "./link.js";
import { zoneOf } from "./pods.js";
import { item } from "./state.js";

const log = $("#log");
const trouble = $("#pod .log-trouble");
const MOST_PIECES = 2000;
// More than the server repeats when a stream begins.
const REMEMBERED_LINES = 1000;
const [TICK_MS, LONGEST_PAUSE_MS] = [500, 8000];

const runOf = (pod) => pod && `${pod.uid} ${pod.restarts}`;

export async function followLog(id, container, signal) {
  const shown = { run: "", node: "", lines: [] };
  let [pauseMs, retryAt] = [TICK_MS, 0];
  log.replaceChildren();
  write(trouble, "");
  while (!signal.aborted) {
    const pod = item("pod", id);
    if (pod && (runOf(pod) !== shown.run || Date.now() >= retryAt)) {
      const last = shown.lines.at(-1);
      let isComplete = pod.ended;
      try {
        await readLog(pod, container, shown, signal);
      } catch (error) {
        if (!signal.aborted) write(trouble, error.message);
        isComplete = false;
        await pause(3000);
      }
      // The stream of a container that has ended, such as an init container, ends at once each time.
      pauseMs = shown.lines.at(-1) === last ? Math.min(2 * pauseMs, LONGEST_PAUSE_MS) : TICK_MS;
      retryAt = isComplete ? Infinity : Date.now() + pauseMs;
    }
    await pause(TICK_MS);
  }
}

const pause = (milliseconds) => new Promise((resume) => setTimeout(resume, milliseconds));

// A stream begins with earlier lines, also those that a migrated pod has brought along.
async function readLog(pod, container, shown, signal) {
  const zone = zoneOf(pod);
  const earlier = shown.lines.map(identityOf);
  let position = 0;
  let rest = "";
  const isNew = (line) => {
    const found = earlier.indexOf(identityOf(line), position);
    position = found < 0 ? earlier.length : found + 1;
    return found < 0;
  };
  const add = (lines) => {
    const added = lines.filter(isNew);
    shown.lines = [...shown.lines, ...added].slice(-REMEMBERED_LINES);
    if (added.length) put(added.map((line) => withLocalTime(line, zone)).join(""));
  };
  const query = `container=${encodeURIComponent(container)}&timestamps`;
  await read(`/api/pods/${path(pod.namespace, pod.name)}/log?${query}`, (text) => {
    if (shown.run && shown.run !== runOf(pod)) put(`— ${pod.node === shown.node ? "restarted" : `now on ${pod.node}`} —\n`);
    Object.assign(shown, { run: runOf(pod), node: pod.node });
    write(trouble, "");
    const lines = (rest + text).split("\n");
    rest = lines.pop();
    add(lines);
  }, signal);
  if (rest) add([rest]);
}

// Nodes differ in the precision of their timestamps, so only milliseconds count.
const identityOf = (line) => line.replace(/^\S+/, (stamp) => Date.parse(stamp) || stamp);

// A board without a clock counts from 1970.
function withLocalTime(line, timeZone) {
  const [stamp, ...words] = line.split(" ");
  const time = new Date(stamp);
  return `${time.getFullYear() > 2000 ? `${time.toLocaleString([], { timeZone })}  ` : ""}${words.join(" ")}\n`;
}

function put(text) {
  const atEnd = log.scrollHeight - log.scrollTop - log.clientHeight < 40;
  log.append(text);
  while (log.childNodes.length > MOST_PIECES) log.firstChild.remove();
  if (atEnd) log.scrollTop = log.scrollHeight;
}
