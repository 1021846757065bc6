// A card for each Device: its health, its readings with their plots, and its controls.

import { $, arrange, el, write } from "./dom.js";
import { act, path } from "./link.js";
import { notice } from "./notices.js";
import { byName, cluster, idOf, item, items } from "./state.js";

const SVG = "http://www.w3.org/2000/svg";
const [WIDTH, HEIGHT] = [100, 24];
const UNITS = new Map([["C", "°C"], ["ohm", "Ω"], ["bool", ""], ["count", ""], ["uid", ""], ["adc", ""]]);
const NO_READING = { units: {}, actions: {}, problem: "", history: [] };
const cards = new Map();

export function drawDevices() {
  const devices = items("device").sort(byName);
  for (const id of cards.keys()) if (!item("device", id)) cards.delete(id);
  $("#devices").hidden = !devices.length;
  arrange($("#devices > ul"), devices.map((device) => {
    if (!cards.has(idOf(device))) cards.set(idOf(device), newCard(device));
    return drawCard(cards.get(idOf(device)), device, item("reading", idOf(device)) ?? NO_READING);
  }));
}

function newCard(device) {
  const send = (action) => act(`/api/devices/${path(device.namespace, device.name)}`, action)
    .catch((error) => notice(`Could not send the command to ${device.name}`, [error.message]));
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
  const buttons = el("span", { class: "actions", onclick: ({ target }) => target.value && send({ action: target.value }) });
  return el("li", { "data-device": idOf(device) },
    el("header", {}, el("h3"), el("span", { class: "dot", "aria-hidden": "true" }), el("span", { class: "health" })),
    el("p", { class: "facts quiet" }), el("p", { class: "message" }), el("ul"),
    el("div", { class: "controls" }, toggle, dimmer, buttons));
}

function drawCard(card, device, { units, actions, problem, history }) {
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
  const list = $("ul", card);
  arrange(list, Object.entries(readings).map(([name, value], at) =>
    drawReading(list.children[at] ?? newReading(), name, value, String(units[name] ?? ""), history)));
  drawControls($(".controls", card), Object.keys(readings).length ? actions : {}, readings);
  return card;
}

function newReading() {
  const plot = document.createElementNS(SVG, "svg");
  for (const [key, value] of Object.entries({ viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", role: "img" })) {
    plot.setAttribute(key, value);
  }
  plot.append(document.createElementNS(SVG, "title"), document.createElementNS(SVG, "path"));
  return el("li", {}, el("span", { class: "name quiet" }), el("b"), plot);
}

const isPlottable = (value) => typeof value === "number" || typeof value === "boolean";

function textOf(name, value) {
  if (typeof value === "boolean") return (name === "on" ? ["off", "on"] : ["no", "yes"])[Number(value)];
  return typeof value === "string" ? value : value === null ? "none" : JSON.stringify(value);
}

function drawReading(row, name, value, described, history) {
  const unit = UNITS.get(described) ?? described;
  // A name such as temperature_c ends with its unit.
  write($(".name", row), name === "on" ? "state" : (unit ? name.replace(/_[^_]+$/, "") : name).replaceAll("_", " "));
  write($("b", row), `${textOf(name, value)} ${unit}`.trim());
  const values = history.map(([, readings]) => readings[name]).filter(isPlottable).map(Number);
  const [least, most] = typeof value === "boolean" ? [0, 1] : [Math.min(...values), Math.max(...values)];
  $("svg", row).classList.toggle("unseen", !isPlottable(value));
  write($("title", row), isPlottable(value) ? `${name}: ${least} to ${most}` : "");
  $("path", row).setAttribute("d", isPlottable(value) ? outline(history, name, least, most) : "");
  return row;
}

// The line has a gap wherever there was no reading. Booleans are drawn as steps.
function outline(history, name, least, most) {
  const [first, last] = [history[0][0], history.at(-1)[0]];
  let isJoined = false;
  return history.map(([time, { [name]: value }]) => {
    const joins = isJoined;
    isJoined = isPlottable(value);
    if (!isJoined) return "";
    const x = last > first ? (WIDTH * (time - first)) / (last - first) : WIDTH;
    const y = most > least ? (HEIGHT * (most - value)) / (most - least) : HEIGHT / 2;
    return !joins ? `M${x} ${y}h0` : typeof value === "boolean" ? `H${x}V${y}` : `L${x} ${y}`;
  }).join("");
}

function drawControls(controls, actions, readings) {
  const [toggle, dimmer, buttons] = controls.children;
  toggle.hidden = !actions.set?.on;
  toggle.setAttribute("aria-checked", readings.on === true);
  dimmer.hidden = !actions.set?.brightness_pct;
  if (!dimmer.hasAttribute("data-held")) dimmer.value = readings.brightness_pct ?? 100;
  const names = Object.keys(actions).filter((name) => !Object.keys(actions[name]).length && (toggle.hidden || name !== "toggle"));
  if (names.join() !== [...buttons.children].map((button) => button.value).join()) {
    buttons.replaceChildren(...names.map((name) => el("button", { type: "button", value: name }, name)));
  }
  controls.hidden = toggle.hidden && dimmer.hidden && !names.length;
}
