// One card for each project: its rows, its program, its folded rules and details, and its history.

import { drawRows } from "./controls.js";
import { $, arrange, el, some, write } from "./dom.js";
import { drawHistories } from "./history.js";
import { drawExceptions, drawPrograms } from "./programs.js";
import { drawDevices } from "./readings.js";
import { drawRules } from "./rules.js";
import { layoutOf, rowsOf, rowsOfRules } from "./rows.js";
import { cluster, idOf, item } from "./state.js";

const LISTS = { ".programs": "program", "[data-fold=rules] > ul": "rules", "[data-fold=details] > ul": "device", ".histories": "history" };
const cards = new Map();

const projectOf = ({ project, namespace }) =>
  (!project || ["default", cluster().namespace].includes(namespace) ? project : `${namespace}/${project}`);
const hasControls = (device) => Boolean(item("reading", idOf(device))?.actions.set);
// Without the order of the project's files, sensors come before controls.
const rankOf = (device) => {
  const { order } = layoutOf(device);
  return order.includes(device.name) ? order.indexOf(device.name) : order.length + hasControls(device);
};

// `choose` opens the panel of a pod. What has no project keeps a card of its own.
export function drawProjects(choose) {
  const devices = drawDevices(choose).sort(([a], [b]) => rankOf(a) - rankOf(b));
  const rules = drawRules(choose);
  const parts = [...devices, ...drawPrograms(choose), ...rules, ...drawHistories()];
  const of = (pairs, project) => pairs.filter(([part]) => projectOf(part) === project);
  for (const [section, pairs] of [["#devices", of(devices, "")], ["#rules", of(rules, "")]]) {
    // A project's own page has neither.
    if (!$(section)) continue;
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
  drawExceptions(card, pairs);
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
