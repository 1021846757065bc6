// The plots of a project's last 24 hours. Each value is the mean of one step, and null is a gap.

import { $, arrange, el, some, svg, write } from "./dom.js";
import { titleOf } from "./rows.js";
import { idOf, item, items, knownZone } from "./state.js";
import { STATES, textOf, unitOf } from "./values.js";

const HOUR_MS = 3_600_000;
const SPANS_H = [1, 2, 4, 8, 12, 24];
const TICKS = 4;
const HEIGHT = 100;
const drawn = new WeakMap();
const rows = new Map();

// Returns each history with its part of the project's card.
export function drawHistories() {
  return items("history").filter(({ series }) => series.length).map((history) => {
    if (!rows.has(idOf(history))) rows.set(idOf(history), el("li", { "data-history": idOf(history) }, el("h3"), el("div")));
    const row = rows.get(idOf(history));
    const series = history.series.map((one) => ({ ...one, states: statesOf(history, one), title: titleOf({ ...history, name: one.device }, one.reading, one.unit) }));
    const words = series.map(({ states, title }) => [states, title]).join();
    if (drawn.get(row)?.history !== history || drawn.get(row).words !== words) drawRow(row, { ...history, series });
    drawn.set(row, { history, words });
    return [history, row];
  });
}

// The words for false and true. A Device's controls may arrive after the history.
function statesOf({ namespace }, { device, reading }) {
  const isSwitch = item("reading", `${namespace}/${device}`)?.controls[reading]?.type === "switch";
  return STATES.get(isSwitch ? "on" : reading) ?? ["no", "yes"];
}

// A short history is not squeezed into a corner of a whole day.
function drawRow(row, { series, values, stepMs, lastStepAt, zone }) {
  const recorded = Math.max(...values.map((means) => (means.some(isKnown) ? means.length - means.findIndex(isKnown) : 0)));
  const hours = SPANS_H.find((span) => span * HOUR_MS >= recorded * stepMs);
  const steps = (hours * HOUR_MS) / stepMs;
  const axis = { steps, stepMs, start: lastStepAt - (steps - 1) * stepMs, clock: clockOf(zone) };
  write($("h3", row), hours === 1 ? "last hour" : `last ${some(hours, "hour")}`);
  arrange($("div", row), series.map((one, at) => newFigure(one, values[at].slice(-steps), axis)));
}

const isKnown = (value) => value !== null;
const clockOf = (zone) => new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit", hourCycle: "h23", timeZone: knownZone(zone) });

// Round times of day, each with its share of the width.
function ticksOf({ steps, stepMs, start, clock }) {
  const spanMs = steps * stepMs;
  const [hour, minute] = clock.format(start).split(":").map(Number);
  const sinceMidnightMs = (hour * 60 + minute) * 60_000 + (start % 60_000);
  const first = start - (sinceMidnightMs % (spanMs / TICKS));
  return Array.from({ length: TICKS }, (_, at) => first + ((at + 1) * spanMs) / TICKS)
    .map((time) => [clock.format(time), (time - start) / spanMs]);
}

// The ranges of consecutive values that pass a test.
function runsOf(values, passes) {
  const runs = [];
  values.forEach((value, at) => {
    if (!passes(value)) return;
    if (runs.at(-1)?.[1] === at) runs.at(-1)[1]++;
    else runs.push([at, at + 1]);
  });
  return runs;
}

// A state is drawn as bars for its share of each step. The shortest pulse stays visible, and "off" differs from a gap.
function statePlot({ states: [off, on] }, values) {
  const known = values.filter(isKnown);
  const text = (share) => (share === 0 ? off : share === 1 ? on : `${on} ${share < 0.01 ? "under 1" : Math.round(share * 100)}% of the time`);
  const bars = values.map((share, at) => (isKnown(share) ? `M${at} ${HEIGHT}v${-HEIGHT * Math.max(share, share ? 0.25 : 0.04)}h1V${HEIGHT}z` : ""));
  return { kind: "bars", outline: bars.join(""), scale: [on, off], text, summary: text(known.reduce((sum, share) => sum + share, 0) / known.length) };
}

// Each value is a mean, and says so, because the Device's row beside it has the present one.
function numberPlot({ reading, unit }, values) {
  const known = values.filter(isKnown);
  const [least, most] = [Math.min(...known), Math.max(...known)];
  const decimals = Math.min(3, Math.max(0, 1 - Math.floor(Math.log10(most - least))));
  const rounded = (value) => String(Number(Number(value.toFixed(decimals)).toPrecision(7)));
  const isFlat = rounded(least) === rounded(most);
  const withUnit = (value) => (isFlat ? textOf(reading, value, unit) : `${rounded(value)} ${unitOf(unit)}`.trim());
  const text = (value) => `mean ${withUnit(value)}`;
  const y = (value) => (isFlat ? HEIGHT / 2 : (HEIGHT * (most - value)) / (most - least));
  const lines = runsOf(values, isKnown).map(([from, to]) =>
    `M${from} ${y(values[from])}${values.slice(from, to).map((value, at) => `L${from + at + 0.5} ${y(value)}`).join("")}H${to}`);
  const summary = isFlat ? text(most) : `means of ${rounded(least)} to ${withUnit(most)}`;
  return { kind: "line", outline: lines.join(""), scale: isFlat ? ["", textOf(reading, most, ""), ""] : [rounded(most), rounded(least)], text, summary };
}

function newFigure(series, values, axis) {
  const plot = (series.unit === "bool" ? statePlot : numberPlot)(series, values);
  if (!values.some(isKnown)) Object.assign(plot, { summary: "no data", scale: [] });
  const { title } = series;
  const ticks = ticksOf(axis);
  const gaps = runsOf(values, (value) => !isKnown(value));
  const cursor = svg("path", { class: "cursor" });
  const picture = svg("svg", { viewBox: `0 0 ${axis.steps} ${HEIGHT}`, preserveAspectRatio: "none", role: "img", "aria-label": `${title}: ${plot.summary}` },
    svg("path", { class: "gaps", d: gaps.map(([from, to]) => `M${from} 0H${to}V${HEIGHT}H${from}z`).join("") }),
    svg("path", { class: "grid", d: `M0 0H${axis.steps}M0 ${HEIGHT}H${axis.steps}${ticks.map(([, share]) => `M${share * axis.steps} 0V${HEIGHT}`).join("")}` }),
    svg("path", { class: plot.kind, d: plot.outline }), cursor);
  const readout = el("span", { class: "quiet" }, plot.summary);
  picture.onpointerdown = picture.onpointermove = ({ clientX }) => {
    const { left, width } = picture.getBoundingClientRect();
    const at = Math.max(0, Math.min(axis.steps - 1, Math.floor(((clientX - left) / width) * axis.steps)));
    cursor.setAttribute("d", `M${at + 0.5} 0V${HEIGHT}`);
    write(readout, `${axis.clock.format(axis.start + at * axis.stepMs)} · ${isKnown(values[at]) ? plot.text(values[at]) : "no data"}`);
  };
  // The value stays after a tap. Scrolling cancels the pointer.
  picture.onpointerleave = picture.onpointercancel = ({ type, pointerType }) => {
    if (type === "pointerleave" && pointerType === "touch") return;
    cursor.removeAttribute("d");
    write(readout, plot.summary);
  };
  const times = ticks.filter(([, share]) => share < 0.94).map(([text, share]) => {
    const time = el("span", {}, text);
    time.style.left = `${share * 100}%`;
    return time;
  });
  return el("figure", { "data-series": `${series.device}.${series.reading}`, "data-kind": plot.kind },
    el("figcaption", {}, el("span", {}, title), readout),
    el("div", { class: "scale quiet" }, ...plot.scale.map((text) => el("span", {}, text))), picture,
    el("div", { class: "times quiet" }, ...times));
}
