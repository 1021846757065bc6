// A card for each rules file, with the state of its rules and the reasons.

import { $, arrange, el, some, write } from "./dom.js";
import { byName, cluster, item, items } from "./state.js";

const CLAUSES = ["when", "while", "for", "if", "until", "then", "failsafe", "override", "manual", "retrigger"];
const LOOKS = new Map([["active", "good"], ["waiting", "busy"], ["guarded", "busy"], ["overridden", "busy"], ["unknown", "bad"]]);
const cards = new Map();

// Returns each rules file with its card. `choose` opens the panel of a pod.
export function drawRules(choose) {
  const sets = items("rules").sort(byName);
  for (const id of cards.keys()) if (!item("rules", id)) cards.delete(id);
  return sets.map((set) => {
    const id = `${set.namespace}/${set.pod}`;
    if (!cards.has(id)) {
      cards.set(id, el("li", { "data-rules": id },
        el("header", {}, el("h3"), el("span", { class: "facts quiet" }),
          el("button", { type: "button", class: "log", "aria-label": `Log of ${set.name}`, onclick: () => choose(id) }, "Log")),
        el("p", { class: "message" }), el("ol")));
    }
    return [set, drawCard(cards.get(id), set)];
  });
}

function drawCard(card, { namespace, name, node, message, rules }) {
  write($("h3", card), ["default", cluster().namespace].includes(namespace) ? name : `${namespace}/${name}`);
  write($(".facts", card), `${some(rules.length, "rule")}${node && ` on ${node}`}`);
  write($(".message", card), message);
  $(".message", card).hidden = !message;
  const list = $("ol", card);
  arrange(list, rules.map((rule, at) => drawRule(list.children[at] ?? newRow(), rule)));
  return card;
}

const newRow = () => el("li", {}, el("span", { class: "dot", "aria-hidden": "true" }), el("b"), el("span", { class: "state quiet" }),
  el("p"), el("p", { class: "reason quiet" }));

function ago(seconds) {
  const [unit, length] = [["day", 86400], ["hour", 3600], ["minute", 60]].find(([, each]) => seconds >= each) ?? [];
  return unit ? `${some(Math.floor(seconds / length), unit)} ago` : "within the last minute";
}

function drawRule(row, rule) {
  const clauses = CLAUSES.filter((clause) => clause in rule);
  const text = $("p", row);
  if (text.textContent !== clauses.map((clause) => `${clause} ${rule[clause]} `).join("")) {
    text.replaceChildren(...clauses.flatMap((clause) => [el("span", { class: "quiet" }, clause), ` ${rule[clause]} `]));
  }
  row.dataset.look = LOOKS.get(rule.running ? "active" : rule.state) ?? "ended";
  const last = Number.isFinite(rule.firedSecondsAgo) ? `, ${ago(rule.firedSecondsAgo)}` : "";
  const state = rule.running ? "running" : rule.state;
  write($("b", row), rule.name);
  write($(".state", row), rule.fired ? `${state} · fired ${some(rule.fired, "time")}${last}` : state);
  write($(".reason", row), rule.reason ?? "");
  return row;
}
