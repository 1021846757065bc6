// The panel of one pod: how it is, where it may go, and its log.

import { $, bytes, el, write } from "./dom.js";
import { path, read } from "./link.js";
import { move, reasonsOf } from "./moves.js";
import { byName, cluster, item, items, lookOf, moveOf, zoneOf } from "./state.js";

const panel = $("#pod");
const log = $("#log");
const MOST_PIECES = 2000;
let chosen = "", begun = "", stop = new AbortController();

export function choosePod(id) {
  chosen = id;
  begun = "";
  panel.hidden = false;
  drawPod();
  drawContainers();
  panel.focus();
  followLog();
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

const busy = () => Boolean(begun && item("move", begun)?.over === false);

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
  $("form .main", panel).setAttribute("aria-disabled", busy() || isBlocked());
  $("#target").disabled = isBlocked();
  const refusal = isBlocked() && !ended ? `This pod cannot migrate: ${blockers.join("; ")}.` : "";
  write($(".outcome", panel), !one ? refusal : !one.over ? "Migrating…" : one.phase === "Failed" ? `Migration failed: ${reasonsOf(one).join("; ")}` : one.message);
}

// Shows the log as it grows. After a restart or a move it goes on with the next one.
async function followLog() {
  stop.abort();
  const mine = (stop = new AbortController());
  const id = chosen;
  let shown = "", where = "";
  log.replaceChildren();
  while (!mine.signal.aborted) {
    let pause = 500;
    const pod = item("pod", id);
    const run = pod && `${pod.uid} ${pod.restarts}`;
    if (pod && run !== shown) {
      const begin = () => {
        if (shown && run !== shown) put(`— ${pod.node === where ? "restarted" : `now on ${pod.node}`} —\n`);
        [shown, where] = [run, pod.node];
        write($(".log-trouble", panel), "");
      };
      const query = `container=${encodeURIComponent($("#container").value)}&timestamps`;
      let rest = "";
      try {
        await read(`/api/pods/${path(pod.namespace, pod.name)}/log?${query}`, (text) => {
          begin();
          const lines = (rest + text).split("\n");
          rest = lines.pop();
          const zone = zoneOf(pod);
          put(lines.map((line) => withLocalTime(line, zone)).join(""));
        }, mine.signal);
        begin();
        if (rest) put(withLocalTime(rest, zoneOf(pod)));
      } catch (error) {
        if (!mine.signal.aborted) write($(".log-trouble", panel), error.message);
        pause = 3000;
      }
    }
    await new Promise((go) => setTimeout(go, pause));
  }
}

// A board without a clock counts from 1970.
function withLocalTime(line, timeZone) {
  const [stamp, ...words] = line.split(" ");
  const time = new Date(stamp);
  return `${time.getFullYear() > 2000 ? `${time.toLocaleString([], { timeZone })}  ` : ""}${words.join(" ")}\n`;
}

function drawContainers() {
  const names = item("pod", chosen)?.containers ?? [];
  $("#container").replaceChildren(...names.map((name) => el("option", { value: name }, name)));
  $("#container").hidden = names.length < 2;
}

function put(text) {
  const atEnd = log.scrollHeight - log.scrollTop - log.clientHeight < 40;
  log.append(text);
  while (log.childNodes.length > MOST_PIECES) log.firstChild.remove();
  if (atEnd) log.scrollTop = log.scrollHeight;
}

$(".close", panel).addEventListener("click", close);
addEventListener("keydown", (event) => {
  if (event.key === "Escape" && chosen && !$("dialog[open]")) close();
});
$("#container").addEventListener("change", followLog);
$("form", panel).addEventListener("submit", async (event) => {
  event.preventDefault();
  if (busy() || isBlocked()) return;
  begun = (await move(chosen, $("#target").value)) ?? "";
  drawPod();
});
