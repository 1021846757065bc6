// A card for each Device: its health, its readings with their plots, and its controls.

import { $, arrange, el, svg, write } from "./dom.js";
import { drawEntities } from "./entities.js";
import { act, path } from "./link.js";
import { notice } from "./notices.js";
import { byName, cluster, idOf, item, items } from "./state.js";

const [WIDTH, HEIGHT] = [100, 24];
const UNITS = new Map([["C", "°C"], ["ohm", "Ω"], ["bool", ""], ["count", ""], ["uid", ""], ["adc", ""], ["text", ""], ["str", ""], ["string", ""]]);
const NO_READING = { units: {}, actions: {}, problem: "", history: [], ranges: {}, classes: {}, controls: {} };
// These readings have controls in every card.
const COMMON = ["on", "brightness_pct", "value"];
export const STATES = new Map([["on", ["off", "on"]], ["open", ["closed", "open"]], ["detected", ["clear", "detected"]]]);
const cards = new Map();

// Returns each Device with its card. `choose` opens the panel of a pod.
export function drawDevices(choose) {
  const devices = items("device").sort(byName);
  for (const id of cards.keys()) if (!item("device", id)) cards.delete(id);
  return devices.map((device) => {
    if (!cards.has(idOf(device))) cards.set(idOf(device), newCard(device, choose));
    return [device, drawCard(cards.get(idOf(device)), device, item("reading", idOf(device)) ?? NO_READING)];
  });
}

function sendTo(device, action) {
  return act(`/api/devices/${path(device.namespace, device.name)}`, action)
    .then(({ heldBy }) => heldBy && notice(`A rule holds ${device.name}`, [`"${heldBy}" takes it back in a moment, because it has no override.`]))
    .catch((error) => notice(`Could not send the command to ${device.name}`, [error.message]));
}

function newCard(device, choose) {
  const send = (action) => sendTo(device, action);
  const toggle = el("button", {
    type: "button", role: "switch", "aria-label": device.name,
    onclick: () => send({ action: "set", on: toggle.getAttribute("aria-checked") !== "true" }),
  }, el("i"));
  // While the user drags the slider, readings do not move it.
  const dimmer = el("input", {
    type: "range", min: 1, max: 100, "aria-label": `Brightness of ${device.name}`,
    oninput: () => dimmer.toggleAttribute("data-held", true),
    onchange: async () => {
      await send({ action: "set", on: true, brightness_pct: dimmer.valueAsNumber });
      dimmer.removeAttribute("data-held");
    },
  });
  // While the field has an edit, readings do not replace it.
  const field = el("input", {
    type: "number", required: true, "aria-label": `Value of ${device.name}`,
    oninput: () => field.toggleAttribute("data-held", true),
  });
  const number = el("form", {
    class: "number",
    onsubmit: async (event) => {
      event.preventDefault();
      await send({ action: "set", value: field.valueAsNumber });
      field.removeAttribute("data-held");
    },
  }, field, el("button", {}, "Set"));
  const driver = `${idOf(device)}-driver`;
  const buttons = el("span", { class: "actions", onclick: ({ target }) => target.value && send({ action: target.value }) });
  return el("li", { "data-device": idOf(device) },
    el("header", {}, el("h3"), el("span", { class: "dot", "aria-hidden": "true" }), el("span", { class: "health" })),
    el("div", { class: "driver", "data-pod": driver }, el("p", { class: "facts quiet" }),
      el("button", { type: "button", class: "log", "aria-label": `Log of ${device.name}`, onclick: () => choose(driver) }, "Log")),
    el("p", { class: "message" }), el("div", { class: "power" }, el("b"), toggle), el("div", { class: "entities" }), el("ul"),
    el("div", { class: "controls" }, dimmer, number, buttons));
}

function drawCard(card, device, { units, actions, problem, history, ranges, classes, controls }) {
  const isRunning = device.phase === "Running";
  const health = (isRunning && device.health) || device.phase;
  const readings = (isRunning && history.at(-1)?.[1]) || {};
  const message = device.message || (isRunning ? problem : "");
  card.dataset.look = { Healthy: "good", Unhealthy: "bad", Failed: "bad" }[health] ?? "busy";
  write($("h3", card), ["default", cluster().namespace].includes(device.namespace) ? device.name : idOf(device));
  write($(".health", card), health);
  write($(".facts", card), device.node ? `${device.driver} on ${device.node}` : device.driver);
  write($(".message", card), message);
  $(".message", card).hidden = !message;
  $(".log", card).hidden = !item("pod", `${idOf(device)}-driver`);
  const possible = Object.keys(readings).length ? actions : {};
  $(".power", card).hidden = !possible.set?.on;
  write($(".power b", card), readings.on === true ? "on" : "off");
  $("[role=switch]", card).setAttribute("aria-checked", readings.on === true);
  const own = Object.fromEntries(Object.entries(controls).filter(([name]) => !COMMON.includes(name)));
  $(".entities", card).hidden = !isRunning || Boolean(problem);
  drawEntities($(".entities", card), own, readings, (action) => sendTo(device, action), (name) => {
    const unit = unitOf(units[name]);
    return (unit ? `${withoutUnit(name)} (${unit})` : name).replaceAll("_", " ");
  });
  const list = $("ul", card);
  const hasControl = (name) => Object.hasOwn(own, name) || (name === "on" && possible.set?.on);
  // In the order of the description, because that of a Python driver's report is arbitrary.
  const names = Object.keys({ ...units, ...readings }).filter((name) => Object.hasOwn(readings, name) && !hasControl(name));
  const kinds = names.includes("state") ? { open: "contact", ...classes } : classes; // a cover has both
  arrange(list, names.map((name, at) =>
    drawReading(list.children[at] ?? newReading(), name, readings[name], String(units[name] ?? ""), history, kinds[name])));
  drawControls($(".controls", card), possible, readings, controls.value ?? ranges.value);
  return card;
}

function newReading() {
  const plot = svg("svg", { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", role: "img" }, svg("title"), svg("path"));
  return el("li", {}, el("span", { class: "name quiet" }), el("b"), plot);
}

// A name such as temperature_c ends with its unit.
const withoutUnit = (name) => name.replace(/(_per)?_[^_]+$/, "");
const isPlottable = (value) => typeof value === "number";
export const unitOf = (described) => UNITS.get(described) ?? described;

export function labelOf(name, described, kind) {
  const label = kind ?? (STATES.has(name) ? "state" : unitOf(described) ? withoutUnit(name) : name);
  return String(label).replaceAll("_", " ");
}

function textOf(name, value) {
  if (typeof value === "boolean") return (STATES.get(name) ?? ["no", "yes"])[Number(value)];
  return typeof value === "string" ? value : value === null ? "none" : JSON.stringify(value);
}

function drawReading(row, name, value, described, history, kind) {
  write($(".name", row), labelOf(name, described, kind));
  write($("b", row), `${textOf(name, value)} ${unitOf(described)}`.trim());
  const values = history.map(([, readings]) => readings[name]).filter(isPlottable);
  const [least, most] = [Math.min(...values), Math.max(...values)];
  const hasPlot = isPlottable(value) && most > least;
  write($("title", row), hasPlot ? `${name}: ${least} to ${most}` : "");
  $("svg", row).classList.toggle("unseen", !hasPlot);
  $("path", row).setAttribute("d", hasPlot ? outline(history, name, least, most) : "");
  return row;
}

// The line has a gap wherever there was no reading.
function outline(history, name, least, most) {
  const [first, last] = [history[0][0], history.at(-1)[0]];
  let isJoined = false;
  return history.map(([time, { [name]: value }]) => {
    const joins = isJoined;
    isJoined = isPlottable(value);
    if (!isJoined) return "";
    const x = last > first ? (WIDTH * (time - first)) / (last - first) : WIDTH;
    const y = (HEIGHT * (most - value)) / (most - least);
    return joins ? `L${x} ${y}` : `M${x} ${y}h0`;
  }).join("");
}

function drawControls(controls, actions, readings, range) {
  const [dimmer, number, buttons] = controls.children;
  number.hidden = !actions.set?.value;
  const field = $("input", number);
  Object.assign(field, { min: range?.min ?? "", max: range?.max ?? "", step: range?.step ?? "any" });
  if (!field.hasAttribute("data-held") && field.valueAsNumber !== readings.value) field.value = readings.value ?? "";
  dimmer.hidden = !actions.set?.brightness_pct;
  if (!dimmer.hasAttribute("data-held")) dimmer.value = readings.brightness_pct ?? 100;
  const names = Object.keys(actions).filter((name) => !Object.keys(actions[name]).length && (!actions.set?.on || name !== "toggle"));
  if (names.join() !== [...buttons.children].map((button) => button.value).join()) {
    buttons.replaceChildren(...names.map((name) => el("button", { type: "button", value: name }, name)));
  }
  controls.hidden = number.hidden && dimmer.hidden && !names.length;
}
