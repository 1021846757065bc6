// The nodes as cards with their pods as chips. A pod that moves is seen travelling from one card to the other.

import { isStale, whilePending } from "./commands.js";
import { openDevice } from "./device.js";
import { $, arrange, el, some, write } from "./dom.js";
import { letGo } from "./drag.js";
import { bytes, deviceOf, lookOf } from "./pods.js";
import { byName, cluster, idOf, item, items } from "./state.js";

const MOST_ANIMATED = 400;
const cards = new Map();
const chips = new Map();
// Chips that were dropped on another node, and lie there until their moves are over.
const dropped = new Map();

// `choose` is called with a pod's id, `leave` and `back` with a node's name. `leave` also gets its button.
export function drawBoard({ choose, leave, back }) {
  const pods = items("pod").sort(byName);
  const before = places();
  const nodes = shownNodes(pods);
  for (const name of cards.keys()) if (!nodes.some((node) => node.name === name)) cards.delete(name);
  for (const id of chips.keys()) if (!pods.some((pod) => idOf(pod) === id)) chips.delete(id);
  arrange($("#nodes"), nodes.map((node) => {
    if (!cards.has(node.name)) cards.set(node.name, newCard(node, leave, back));
    const card = cards.get(node.name);
    const here = pods.filter((pod) => pod.node === node.name);
    drawCard(card, node, here);
    arrange($("ul", card), here.filter((pod) => !deviceOf(pod)).map((pod) => {
      if (!chips.has(idOf(pod))) chips.set(idOf(pod), newChip(pod, choose));
      return drawChip(chips.get(idOf(pod)), pod);
    }));
    return card;
  }));
  for (const [id, { from, move }] of dropped) {
    const waits = move === undefined || (move && !item("move", move)?.over);
    if (waits && item("pod", id)?.node === from) continue;
    dropped.delete(id);
    if (chips.has(id)) letGo(chips.get(id));
  }
  travel(before);
}

// Keeps a chip where it was dropped. `begun` is the promise of its move's id, null if there is none.
export async function dropPod(id, begun, redraw) {
  const drop = { from: item("pod", id)?.node };
  dropped.set(id, drop);
  drop.move = await begun;
  redraw();
}

// Nodes, and those that are known by their pods alone: not every user may see nodes. Pods without a node come first.
function shownNodes(pods) {
  const nodes = items("node").sort((a, b) => b.roles.length - a.roles.length || byName(a, b));
  const names = new Set(nodes.map((node) => node.name));
  const others = [...new Set(pods.map((pod) => pod.node))].filter((name) => !names.has(name)).sort();
  return [...others.map((name) => ({ name, unknown: true })), ...nodes];
}

function newCard(node, leave, back) {
  const name = node.name;
  return el("article", { "data-node": name, "aria-label": name ? `Node ${name}` : "Unscheduled pods" },
    el("header", {},
      el("h3", {}, name || "Unscheduled"),
      el("span", { class: "badge" }),
      el("button", { type: "button", class: "away", onclick: ({ target }) => leave(name, target) }, "Drain…"),
      el("button", { type: "button", class: "back", onclick: ({ target }) => whilePending(target, () => back(name)) }, "Uncordon")),
    el("p", { class: "facts quiet" }),
    el("div", { class: "room", "aria-hidden": "true" }, el("i")),
    el("ul"),
    el("p", { class: "none quiet" }),
    el("button", { type: "button", class: "hardware", onclick: () => openDevice(name) }),
    el("div", { class: "leaving", role: "status" }));
}

function drawCard(card, node, pods) {
  const running = pods.filter((pod) => !pod.ended);
  const used = item("usage", node.name)?.memory ?? running.reduce((sum, pod) => sum + pod.memory, 0);
  const memory = item("usage", node.name)?.capacity ?? node.memory;
  const known = !node.unknown;
  card.dataset.look = known && !node.ready ? "bad" : node.cordoned ? "closed" : "good";
  const badge = known && !node.ready ? "not ready" : node.cordoned ? "cordoned" : node.roles?.join(", ") ?? "";
  write($(".badge", card), badge);
  $(".away", card).hidden = !known || node.cordoned || !cluster().may.cordon;
  $(".back", card).hidden = !known || !node.cordoned || !cluster().may.cordon;
  $(".away", card).disabled = $(".back", card).disabled = isStale();
  const facts = known
    ? [mixed() && node.system, `${running.length} of ${some(node.pods, "pod")}`,
      `${used ? `${bytes(used)} of ` : ""}${bytes(memory)} memory`, node.limitsOf && `limits of a real ${node.limitsOf}`,
      node.memoryPressure && "memory pressure"]
    : [some(running.length, "pod")];
  write($(".facts", card), node.message || facts.filter(Boolean).join(" · "));
  $(".room", card).hidden = !known;
  $(".room i", card).style.width = `${Math.min(100, 100 * Math.max(used / (memory || 1), running.length / (node.pods || Infinity)))}%`;
  const drivers = pods.filter(deviceOf).length;
  write($(".none", card), drivers ? some(drivers, "Device driver") : "no pods");
  $(".none", card).hidden = !drivers && pods.length > 0;
  $(".hardware", card).hidden = !node.board;
  write($(".hardware", card), `Open ${node.board}`);
  drawLeaving($(".leaving", card), node, items("leaving").find((l) => l.node === node.name));
}

// Whether nodes differ: what all have in common need not be said of each.
const mixed = () => new Set(items("node").map((node) => node.system)).size > 1;

function drawLeaving(place, node, leaving) {
  const told = JSON.stringify(leaving ?? null);
  if (place.dataset.told === told) return;
  place.dataset.told = told;
  place.replaceChildren();
  if (!leaving) return;
  const { moved, left, stay } = leaving;
  if (left) place.append(el("p", {}, `Draining: ${moved + stay.length} of ${some(moved + stay.length + left, "pod")} processed`));
  else if (!stay.length) place.append(el("p", {}, `${some(moved, "pod")} migrated. ${whatNow(node)}`));
  for (const { pod, reasons } of stay) {
    place.append(el("p", {}, el("b", {}, pod), " was not migrated:"), el("ul", {}, ...reasons.map((r) => el("li", {}, r))));
  }
}

const whatNow = ({ name, roles }) =>
  roles?.includes("control-plane") ? `${name} hosts the control plane and must keep running.` : `${name} can be shut down.`;

function newChip(pod, choose) {
  const id = idOf(pod);
  return el("li", { "data-pod": id },
    el("button", { type: "button", class: "chip", onclick: () => choose(id) },
      el("span", { class: "dot", "aria-hidden": "true" }), el("span", { class: "space" }), el("span", { class: "name" }),
      el("span", { class: "tail" }),
      el("span", { class: "word" })));
}

// The name that people gave, and what a controller added to it.
function nameParts(pod) {
  const added = { Deployment: 2, ReplicaSet: 2, DaemonSet: 1, Job: 1 }[pod.owner] ?? 0;
  const parts = pod.name.split("-");
  const at = parts.length > added ? parts.slice(0, parts.length - added).join("-").length : pod.name.length;
  return [pod.name.slice(0, at), pod.name.slice(at)];
}

function drawChip(chip, pod) {
  const [look, word] = lookOf(pod);
  chip.dataset.look = look;
  write($(".space", chip), ["default", cluster().namespace].includes(pod.namespace) ? "" : `${pod.namespace}/`);
  const [name, tail] = nameParts(pod);
  write($(".name", chip), name);
  write($(".tail", chip), tail);
  write($(".word", chip), word);
  chip.title = idOf(pod);
  return chip;
}

function places() {
  if (chips.size > MOST_ANIMATED || document.hidden) return new Map();
  return new Map([...chips].map(([id, chip]) => [id, [chip, chip.closest("article"), chip.getBoundingClientRect()]]));
}

// Lets every chip that stands elsewhere now go there from where it was.
function travel(before) {
  const calm = matchMedia("(prefers-reduced-motion: reduce)").matches;
  for (const [id, [chip, card, from]] of before) {
    const to = chip.getBoundingClientRect();
    const [x, y] = [from.left - to.left, from.top - to.top];
    if (chips.get(id) !== chip || !from.width || !to.width || (!x && !y)) continue;
    const far = card !== chip.closest("article");
    if (calm) {
      if (far) chip.animate([{ opacity: 0 }, { opacity: 1 }], 400);
      continue;
    }
    const start = `translate(${x}px, ${y}px)`;
    const way = far ? [{ transform: start }, { transform: `${start} scale(1.08)`, offset: 0.15 }, { transform: "none" }]
      : [{ transform: start }, { transform: "none" }];
    chip.classList.toggle("travels", far);
    chip.animate(way, { duration: far ? 900 : 300, easing: "cubic-bezier(.4, 0, .2, 1)" }).onfinish = () =>
      chip.classList.remove("travels");
  }
}
