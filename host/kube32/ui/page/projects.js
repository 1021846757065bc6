// One card for each project: its rows, its program, its folded rules and details, and its history.

import { drawRows } from "./controls.js";
import { $, arrange, el, some, write } from "./dom.js";
import { drawHistories } from "./history.js";
import { drawDevices } from "./readings.js";
import { drawRules } from "./rules.js";
import { layoutOf, rowsOf, rowsOfRules } from "./rows.js";
import { byName, cluster, exceptionOf, idOf, item, items, lookOf, zoneOf } from "./state.js";

const LISTS = { ".programs": "program", "[data-fold=rules] > ul": "rules", "[data-fold=details] > ul": "device", ".histories": "history" };
const cards = new Map();
const programs = new Map();

const projectOf = ({ project, namespace }) =>
  (!project || ["default", cluster().namespace].includes(namespace) ? project : `${namespace}/${project}`);
const hasControls = (device) => Boolean(item("reading", idOf(device))?.actions.set);
// Without the order of the project's files, sensors come before controls.
const rankOf = (device) => {
  const { order } = layoutOf(device);
  return order.includes(device.name) ? order.indexOf(device.name) : order.length + hasControls(device);
};
const podsOf = ({ namespace, kind, name }) => items("pod").filter((pod) =>
  pod.namespace === namespace && (pod.owner || "Pod") === kind && (pod.ownerName || pod.name) === name);

// `choose` opens the panel of a pod. What has no project keeps a card of its own.
export function drawProjects(choose) {
  const devices = drawDevices(choose).sort(([a], [b]) => rankOf(a) - rankOf(b));
  const rules = drawRules(choose);
  const parts = [...devices, ...drawPrograms(choose), ...rules, ...drawHistories()];
  const of = (pairs, project) => pairs.filter(([part]) => projectOf(part) === project);
  for (const [section, pairs] of [["#devices", of(devices, "")], ["#rules", of(rules, "")]]) {
    if (!$(section)) continue; // a project's own page has neither
    $(section).hidden = !pairs.length;
    arrange($(`${section} > ul`), pairs.map(([, element]) => element));
  }
  const names = [...new Set(parts.map(([part]) => projectOf(part)))].filter(Boolean).sort();
  for (const name of cards.keys()) if (!names.includes(name)) cards.delete(name);
  $("#projects").hidden = !names.length;
  arrange($("#projects > ul"), names.map((name) => {
    if (!cards.has(name)) cards.set(name, newCard(name));
    return drawCard(cards.get(name), of(parts, name));
  }));
}

const newCard = (name) => el("li", { "data-project": name }, el("details", { open: true },
  el("summary", {}, el("h3", {}, name), el("span", { class: "status" })), el("div", { class: "exceptions" }),
  el("div", { class: "groups" }), el("ul", { class: "programs" }), newFold("rules", "Rules"), newFold("details", "Details"), el("ul", { class: "histories" })));

const newFold = (name, title) => el("details", { "data-fold": name }, el("summary", {}, title), el("ul"));

// A group stands where its first row would. The rows between two groups have no heading.
function groupsOf(rows) {
  const groups = [];
  for (const row of rows) {
    const candidates = row.group ? groups : groups.slice(-1);
    const group = candidates.find(({ title }) => title === row.group);
    if (group) group.rows.push(row);
    else groups.push({ title: row.group, rows: [row] });
  }
  return groups;
}

function drawGroups(parent, rows) {
  arrange(parent, groupsOf(rows).map((group, at) => {
    const section = parent.children[at] ?? el("section", {}, el("h4"), el("div"));
    write($("h4", section), group.title);
    drawRows($("div", section), group.rows);
    return section;
  }));
}

function drawCard(card, pairs) {
  const exceptions = pairs.flatMap(([part]) =>
    podsOf({ kind: part.driver && "Device", ...part }).filter(exceptionOf).map((pod) => describe(part.name, exceptionOf(pod), zoneOf(pod))));
  const list = $(".exceptions", card);
  arrange(list, exceptions.map((text, at) => {
    const line = list.children[at] ?? el("p");
    write(line, text);
    return line;
  }));
  const failing = pairs.filter(([part, element]) => element.dataset.look === "bad" || (part.rules && part.message));
  write($(".status", card), failing.length ? some(failing.length, "problem") : "");
  const ofKind = (kind) => pairs.filter(([, element]) => kind in element.dataset);
  const deviceRows = ofKind("device").flatMap(([device]) => rowsOf(device)).filter(({ isFolded }) => !isFolded);
  const ruleRows = ofKind("rules").flatMap(([rules]) => rowsOfRules(rules));
  // A Start button stands first, unless its group has Devices. A row that comes and goes must not move the others.
  const isFirst = (row) => row.isAlwaysShown && !(row.group && deviceRows.some(({ group }) => group === row.group));
  drawGroups($(".groups", card), [...ruleRows.filter(isFirst), ...deviceRows, ...ruleRows.filter((row) => !isFirst(row))]);
  for (const [selector, kind] of Object.entries(LISTS)) {
    arrange($(selector, card), ofKind(kind).map(([, element]) => element));
  }
  return card;
}

// A board without a clock counts from 1970.
function describe(name, { message, count, time }, timeZone) {
  const last = new Date(time);
  return `${name}: ${message} (${some(count, "time")}${last.getFullYear() > 2000 ? `, last at ${last.toLocaleString([], { timeZone })}` : ""})`;
}

// Of several pods, one that does not work says most.
const podOf = (program) => podsOf(program).sort((a, b) => a.ended - b.ended || a.ready - b.ready)[0];

function drawPrograms(choose) {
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
