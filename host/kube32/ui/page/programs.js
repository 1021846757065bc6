// The programs and exceptions on a project's card. A project's own page knows no pods, and replaces this file.

import { $, arrange, el, some, write } from "./dom.js";
import { exceptionOf, lookOf, zoneOf } from "./pods.js";
import { byName, idOf, item, items } from "./state.js";

const programs = new Map();

const podsOf = ({ namespace, kind, name }) => items("pod").filter((pod) =>
  pod.namespace === namespace && (pod.owner || "Pod") === kind && (pod.ownerName || pod.name) === name);

// `pairs` are the parts of the project, each with its element.
export function drawExceptions(card, pairs) {
  const exceptions = pairs.flatMap(([part]) =>
    podsOf({ kind: part.driver && "Device", ...part }).filter(exceptionOf).map((pod) => describe(part.name, exceptionOf(pod), zoneOf(pod))));
  const list = $(".exceptions", card);
  arrange(list, exceptions.map((text, at) => {
    const line = list.children[at] ?? el("p");
    write(line, text);
    return line;
  }));
}

// A board without a clock counts from 1970.
function describe(name, { message, count, time }, timeZone) {
  const last = new Date(time);
  return `${name}: ${message} (${some(count, "time")}${last.getFullYear() > 2000 ? `, last at ${last.toLocaleString([], { timeZone })}` : ""})`;
}

// Of several pods, one that does not work says most.
const podOf = (program) => podsOf(program).sort((a, b) => a.ended - b.ended || a.ready - b.ready)[0];

export function drawPrograms(choose) {
  for (const id of programs.keys()) if (!item("program", id)) programs.delete(id);
  return items("program").sort(byName).map((program) => {
    const id = `${program.namespace}/${program.kind}/${program.name}`;
    if (!programs.has(id)) {
      programs.set(id, el("li", { "data-program": idOf(program) },
        el("span", { class: "dot", "aria-hidden": "true" }), el("b", {}, program.name), el("span", { class: "facts quiet" }),
        el("button", { type: "button", class: "log", "aria-label": `Log of ${program.name}`, onclick: () => choose(idOf(podOf(program))) }, "Log")));
    }
    const row = programs.get(id);
    const pod = podOf(program);
    const [look, word] = pod ? lookOf(pod) : ["bad", "not running"];
    row.dataset.look = look;
    const place = pod?.node ? `program on ${pod.node}` : "program";
    write($(".facts", row), [place, word, pod?.restarts && some(pod.restarts, "restart")].filter(Boolean).join(" · "));
    $(".log", row).hidden = !pod;
    return [program, row];
  });
}
