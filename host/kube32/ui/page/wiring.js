// A board's pins and I2C parts, with their controls. Rows persist between states, so that a slider can be dragged.

import { $, arrange, el, write } from "./dom.js";

const rows = new Map();
const TAGS = ["none", "1a2b3c4d", "04a1b2c3d4e580"];

// `kind` tells rows with different controls apart.
function row(name, kind, value, owners, controls = () => []) {
  const key = `${name} ${kind}`;
  if (!rows.has(key)) {
    rows.set(key, el("li", { "data-row": name },
      el("b", {}, name), el("output"), el("span", { class: "quiet" }), el("span", { class: "controls" }, ...controls())));
  }
  write($("output", rows.get(key)), value);
  write($(".quiet", rows.get(key)), owners.join(", "));
  return rows.get(key);
}

const choices = (name, values, chosen) => () =>
  values.map((value) => el("button", { type: "button", "aria-label": `${name} ${value}`, onclick: () => chosen(value) }, value));

function select(made, value) {
  for (const button of made.querySelectorAll("button")) button.setAttribute("aria-pressed", button.textContent === value);
  return made;
}

function sliderRow(name, { value, min, max }, step, owners, moved) {
  const made = row(name, `${min} ${max}`, `${value}`, owners, () =>
    [el("input", { type: "range", min, max, step, "aria-label": name, onchange: (event) => moved(event.target.value) })]);
  if ($("input", made) !== document.activeElement) $("input", made).value = value;
  return made;
}

function pinRow({ pin, mode, level, hz, duty, owners }, state, send) {
  const name = `GPIO ${pin}`;
  if (mode === "adc" && state.simulated) {
    return sliderRow(name, { value: state.adc[pin - 1], min: 0, max: 4095 }, 1, owners, (value) => send(`adc/${pin - 1}`, value));
  }
  const value = mode === "pwm" ? `PWM ${hz} Hz, ${Math.round(duty / 655.35)}%` : [mode, ["low", "high"][level]].filter(Boolean).join(", ");
  const settable = state.simulated && level !== undefined && mode !== "output";
  const made = row(name, settable, value, owners, choices(name, settable ? ["low", "high", "open"] : [], (to) => {
    select(made, (made.dataset.chosen = to));
    send(`pins/${pin}`, to);
  }));
  // The state has only the level. A pin at the level of its pull resistor counts as open, unless this page drives it.
  const now = ["low", "high"][level];
  const idle = /up/.test(mode) || pin === 0 ? "high" : "low";
  return select(made, now !== idle || made.dataset.chosen === now ? now : "open");
}

const checksumRow = (name, now, change) =>
  select(row(name, "checksum", now, [], choices(name, ["right", "wrong"], (to) => change({ corrupt: Number(to === "wrong") }))), now);

function partRows([name, part], send) {
  const change = (fields) => send(`parts/${name}`, JSON.stringify(fields));
  const place = "pin" in part ? `GPIO ${part.pin}` : `0x${part.address.toString(16)}${part.channel < 0 ? "" : `, channel ${part.channel}`}`;
  return [
    select(row(name, "part", part.state, [...(part.devices ?? []), place], choices(name, ["ok", "absent", "stuck"], (state) => change({ state }))), part.state),
    ...(part.tag ? [select(row(`${name} tag`, "tag", part.tag, [], choices(`${name} tag`, TAGS, (tag) => change({ tag }))), part.tag)] : []),
    ...Object.entries(part.values).map(([key, value]) => (key === "corrupt"
      ? checksumRow(`${name} checksum`, value.value ? "wrong" : "right", change)
      : sliderRow(`${name} ${key}`, value, 0.1, part.devices ?? [], (to) => change({ [key]: Number(to) })))),
  ];
}

export function drawWiring(list, state, send) {
  const pins = [...state.pins].sort((a, b) => !a.owners.length - !b.owners.length);
  arrange(list, [
    ...(state.warnings ?? []).map((warning) => row("Warning", warning, "", [warning])),
    ...Object.entries(state.parts ?? {}).flatMap((part) => partRows(part, send)),
    ...pins.map((pin) => pinRow(pin, state, send)),
  ]);
}
