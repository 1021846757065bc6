// The list of migrations and restores, newest first, and the moves that this page has begun.

import { $, arrange, el, write } from "./dom.js";
import { act, path } from "./link.js";
import { announce, notice } from "./notices.js";
import { newest } from "./pods.js";
import { cluster, idOf, item, items } from "./state.js";

const MOST = 12;
const rows = new Map();
const ours = new Set();
const told = new Set();

// Moves a pod to a node, "" for any. Returns the id of the move; a refusal becomes a notice.
export async function move(id, to) {
  const pod = item("pod", id);
  if (!pod) return null;
  try {
    const name = await act(`/api/pods/${path(pod.namespace, pod.name)}/move`, { to });
    ours.add(`${pod.namespace}/${name}`);
    tell();
    return `${pod.namespace}/${name}`;
  } catch (error) {
    notice(`Could not migrate ${pod.name}`, [error.message]);
    return null;
  }
}

const clock = (time) => new Date(time).toLocaleTimeString([], { hour: "2-digit", minute: "2-digit" });
export const reasonsOf = (one) => (one.reasons.length ? one.reasons : [one.message]);

export function drawMoves() {
  const restores = items("restore").map((one) => ({ ...one, over: true }));
  const shown = newest([...items("move"), ...restores]).slice(0, MOST);
  for (const id of rows.keys()) if (!shown.some((one) => idOf(one) === id)) rows.delete(id);
  arrange($("#moves ul"), shown.map((one) => {
    if (!rows.has(idOf(one))) rows.set(idOf(one), el("li", {},
      el("time", { datetime: one.created }, clock(one.created)), el("b", {}, one.pod), el("span"), el("ul")));
    return drawRow(rows.get(idOf(one)), one);
  }));
  $("#moves").hidden = !shown.length;
  const isPossible = cluster().may.move && items("node").length > 1 && items("pod").some((pod) => !pod.blockers.length);
  $("#how").hidden = shown.length > 0 || !isPossible;
  tell();
}

function drawRow(row, one) {
  row.dataset.look = one.phase === "Failed" ? "bad" : one.over ? "good" : "busy";
  const way = [one.from, one.to].filter(Boolean).join(" → ");
  const failed = one.phase === "Failed";
  write($("span", row), failed ? `failed to migrate${one.to && ` to ${one.to}`}` : one.over ? one.message : `${one.phase} ${way}`);
  const reasons = failed ? reasonsOf(one) : [];
  const list = $("ul", row);
  if (list.children.length !== reasons.length) list.replaceChildren(...reasons.map((reason) => el("li", {}, reason)));
  return row;
}

// Says once how a move has ended. Refusals of our own moves stay in sight.
function tell() {
  for (const one of items("move").filter((m) => m.over)) {
    const id = idOf(one);
    if (ours.delete(id) && one.phase === "Failed") notice(`${one.pod} failed to migrate`, reasonsOf(one));
    if (!told.has(id) && told.size) announce(one.phase === "Failed" ? `${one.pod} failed to migrate` : `${one.pod}: ${one.message}`);
    told.add(id);
  }
}
