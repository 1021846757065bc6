// A card for each Device, with its health and its rows. In a project, it has only the rows that are folded away.

import { drawRows } from "./controls.js";
import { $, el, write } from "./dom.js";
import { healthOf, rowsOf } from "./rows.js";
import { byName, cluster, idOf, item, items } from "./state.js";

const cards = new Map();

// Returns each Device with its card. `choose` opens the panel of a pod.
export function drawDevices(choose) {
  const devices = items("device").sort(byName);
  for (const id of cards.keys()) if (!item("device", id)) cards.delete(id);
  return devices.map((device) => {
    if (!cards.has(idOf(device))) cards.set(idOf(device), newCard(device, choose));
    return [device, drawCard(cards.get(idOf(device)), device)];
  });
}

function newCard(device, choose) {
  const driver = `${idOf(device)}-driver`;
  return el("li", { "data-device": idOf(device) },
    el("header", {}, el("h3"), el("span", { class: "dot", "aria-hidden": "true" }), el("span", { class: "health" })),
    el("div", { class: "driver", "data-pod": driver }, el("p", { class: "facts quiet" }),
      el("button", { type: "button", class: "log", "aria-label": `Log of ${device.name}`, onclick: () => choose(driver) }, "Log")),
    el("p", { class: "message" }), el("div", { class: "rows" }));
}

function drawCard(card, device) {
  const { health, look, message } = healthOf(device);
  card.dataset.look = look;
  write($("h3", card), ["default", cluster().namespace].includes(device.namespace) ? device.name : idOf(device));
  write($(".health", card), health);
  write($(".facts", card), device.node ? `${device.driver} on ${device.node}` : device.driver);
  write($(".message", card), message);
  $(".message", card).hidden = !message;
  $(".log", card).hidden = !item("pod", `${idOf(device)}-driver`);
  const rows = rowsOf(device).filter((row) => (device.project ? row.isFolded : row.name));
  drawRows($(".rows", card), rows.map((row) => ({ ...row, label: row.shortLabel })));
  return card;
}
