// The panel of one pod: how it is, where it may go, and its log.

import { isPending, isStale, settle, whilePending } from "./commands.js";
import { $, el, write } from "./dom.js";
import { followLog } from "./log.js";
import { move, reasonsOf } from "./moves.js";
import { bytes, lookOf, moveOf } from "./pods.js";
import { byName, cluster, item, items } from "./state.js";

const panel = $("#pod");
const migrate = $("form .main", panel);
let chosen = "", begun = "", shownNode = "", stop = new AbortController();

export function choosePod(id) {
  chosen = id;
  begun = shownNode = "";
  panel.hidden = false;
  drawPod();
  drawContainers();
  panel.focus();
  showLog();
}

function close() {
  stop.abort();
  panel.hidden = true;
  document.querySelector(`[data-pod="${CSS.escape(chosen)}"] button`)?.focus();
  chosen = "";
}

export function drawPod() {
  if (!chosen) return;
  const pod = item("pod", chosen);
  write($("h2", panel), chosen.replace(/^default\//, ""));
  $("form", panel).hidden = !pod || pod.ended || !cluster().may.move || (pod.owner === "ConfigMap" && isBlocked());
  panel.dataset.look = pod ? lookOf(pod)[0] : "ended";
  if (!pod) {
    write($(".state", panel), "This pod was deleted.");
    return;
  }
  const where = pod.node ? ` on ${pod.node}` : "";
  write($(".state", panel), `${moveOf(pod) ? "Migrating" : pod.state}${where}`);
  write($(".message", panel), pod.message);
  $(".message", panel).hidden = !pod.message;
  drawFacts(pod);
  drawUrls(pod);
  drawTargets(pod);
  drawOutcome(pod);
}

function drawFacts(pod) {
  const facts = [["Image", pod.image], ["Memory", pod.memory ? bytes(pod.memory) : "no limit"],
    ["Restarts", `${pod.restarts}`], ["Controlled by", pod.owner || "none (bare pod)"]];
  const list = $("dl", panel);
  if (!list.children.length) list.append(...facts.flatMap(([name]) => [el("dt", {}, name), el("dd")]));
  facts.forEach(([, value], at) => write(list.children[2 * at + 1], value));
}

function drawUrls({ namespace, labels }) {
  const urls = items("service")
    .filter((service) => service.namespace === namespace && Object.entries(service.selector).every(([key, value]) => labels[key] === value))
    .flatMap((service) => service.urls);
  const list = $(".urls", panel);
  if (list.textContent === urls.join("")) return;
  list.replaceChildren(...urls.map((href) => el("li", {}, el("a", { href, target: "_blank", rel: "noreferrer" }, href))));
}

const targetsOf = (pod) => items("node").sort(byName).filter((n) => n.ready && !n.cordoned && n.name !== pod.node).map((n) => n.name);

function drawTargets(pod) {
  const names = targetsOf(pod);
  const select = $("#target");
  const wanted = ["", ...names];
  if (wanted.join() === [...select.options].map((o) => o.value).join()) return;
  const value = select.value;
  select.replaceChildren(...wanted.map((name) => el("option", { value: name }, name || "any eligible node")));
  select.value = wanted.includes(value) ? value : "";
}

const isMoving = () => Boolean(item("pod", chosen) && moveOf(item("pod", chosen)));
const canMigrate = () => !isMoving() && !isBlocked() && !isStale();

// A user who may not list nodes leaves the choice to the scheduler.
function blockersOf(pod) {
  if (!pod || pod.blockers.length) return pod?.blockers ?? [];
  return items("node").length && !targetsOf(pod).length ? ["no other node is Ready and schedulable"] : [];
}

const isBlocked = () => blockersOf(item("pod", chosen)).length > 0;

function drawOutcome(pod) {
  const [blockers, { ended }] = [blockersOf(pod), pod];
  const one = begun && item("move", begun);
  // Not `disabled`, which would take the focus away.
  migrate.setAttribute("aria-disabled", !canMigrate());
  // From its new node, a click would move the pod back.
  if (shownNode && shownNode !== pod.node) settle(migrate);
  shownNode = pod.node;
  $("#target").disabled = isBlocked();
  const refusal = isBlocked() && !ended ? `This pod cannot migrate: ${blockers.join("; ")}.` : "";
  if (isPending(migrate)) return write($(".outcome", panel), "Sending…");
  write($(".outcome", panel), !one ? refusal : !one.over ? "Migrating…" : one.phase === "Failed" ? `Migration failed: ${reasonsOf(one).join("; ")}` : one.message);
}

function showLog() {
  stop.abort();
  stop = new AbortController();
  followLog(chosen, $("#container").value, stop.signal);
}

function drawContainers() {
  const names = item("pod", chosen)?.containers ?? [];
  $("#container").replaceChildren(...names.map((name) => el("option", { value: name }, name)));
  $("#container").hidden = names.length < 2;
}

$(".close", panel).addEventListener("click", close);
addEventListener("keydown", (event) => {
  if (event.key === "Escape" && chosen && !$("dialog[open]")) close();
});
$("#container").addEventListener("change", showLog);
$("form", panel).addEventListener("submit", async (event) => {
  event.preventDefault();
  if (!canMigrate()) return;
  const id = chosen;
  const sent = whilePending(migrate, () => move(id, $("#target").value));
  drawPod();
  const moveId = await sent;
  if (chosen === id) begun = moveId ?? "";
  drawPod();
});
