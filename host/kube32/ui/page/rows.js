// Decides the rows of a Device or of a rules file: one for each value or control. controls.js draws them.
// The project's layout gives their labels and groups, and tells which are hidden and which ask first.

import { act, operateSequence, path } from "./link.js";
import { idOf, item, items } from "./state.js";
import { STATES, countdownText, labelOf, textOf, unitOf } from "./values.js";

const NO_READING = { units: {}, actions: {}, problem: "", history: [], ranges: {}, classes: {}, controls: {}, decimals: {}, folded: [], outputs: [], reports: {} };
const BRIGHTNESS = /(^|_)brightness_pct$/;
// A Device's name says enough about these readings.
const PLAIN = ["on", "value", "state", "open", "detected"];

// Names come from users and drivers, and may be those of an object's built-in members.
const own = (object, key) => (Object.hasOwn(object, key) ? object[key] : undefined);
const readingOf = (device) => item("reading", idOf(device)) ?? NO_READING;

export const layoutOf = ({ namespace, project }) => ({ order: [], settings: {}, ...item("layout", `${namespace}/${project}`) });

// Those of the Device, or of one of its readings or buttons.
const settingsOf = (device, name) => own(layoutOf(device).settings, name ? `${device.name}.${name}` : device.name) ?? {};

// The output that a brightness belongs to. Any other reading stands for itself.
const outputOf = (name) => (BRIGHTNESS.test(name) ? name.replace(BRIGHTNESS, "") || "on" : name);

function placeOf(device, name) {
  const { group = "", hidden, confirm } = { ...settingsOf(device), ...settingsOf(device, outputOf(name)), ...settingsOf(device, name) };
  const isFolded = readingOf(device).folded.includes(name) && settingsOf(device, name).hidden !== false;
  return { group, isHidden: hidden, asksFirst: confirm, isFolded };
}

// The label of a row without its Device's name.
function shortLabelOf(device, name, unit) {
  const { classes, units } = readingOf(device);
  const isContactOfCover = name === "open" && "state" in units;
  const kind = own(classes, name) ?? (isContactOfCover ? "contact" : STATES.has(name) ? "state" : undefined);
  return settingsOf(device, name).label ?? (kind ? labelOf(String(kind)) : labelOf(name, unit));
}

// The label of a row among those of other Devices, and of its plot.
export function titleOf(device, name, unit) {
  const { label } = settingsOf(device, name);
  if (label) return label;
  if (outputOf(name) !== name) return `${titleOf(device, outputOf(name))} brightness`;
  const given = settingsOf(device).label;
  const isShown = (other) => !placeOf(device, other).isHidden && !placeOf(device, other).isFolded && outputOf(other) === other;
  const others = Object.keys(readingOf(device).units).filter((other) => other !== name && isShown(other));
  const isMain = ["on", "value", "state"].includes(name);
  const isAlone = !others.length && isShown(name) && (given || PLAIN.includes(name));
  const short = shortLabelOf(device, name, unit);
  if (isMain || isAlone || short === device.name) return given ?? device.name;
  return `${given ?? device.name} ${short}`;
}

export function healthOf(device) {
  const isRunning = device.phase === "Running";
  const health = (isRunning && device.health) || device.phase;
  const look = { Healthy: "good", Unhealthy: "bad", Failed: "bad" }[health] ?? "busy";
  return { health, look, message: device.message || (isRunning ? readingOf(device).problem : "") };
}

// A driver need not describe the readings on, brightness_pct and value to get their controls.
function controlsOf({ controls, actions: { set = {} }, ranges }) {
  const found = { ...controls };
  if (set.on) found.on = { type: "switch" };
  if (set.value) found.value = { ...(controls.value ?? ranges.value), type: "number" };
  for (const name of Object.keys(set)) if (BRIGHTNESS.test(name)) found[name] = { type: "range", min: 1, max: 100 };
  return found;
}

// The layout's label for the rule, sequence or output that a reason names.
function labelOfCause(device, code, name) {
  if (code !== "interlock") return sequenceSettingsOf(device, name).label ?? name;
  const [partnerName, output] = name.split(".");
  const partner = item("device", `${device.namespace}/${partnerName}`);
  return partner && output ? titleOf(partner, output) : name;
}

// The driver's reason in the words of the contract. A public page may withhold `by`.
function reasonIn(device, { reason, by, resumes }) {
  const cause = typeof by === "string" ? labelOfCause(device, reason, by) : "(hidden)";
  const words = own(item("reasons", "") ?? {}, reason)?.replace("{by}", () => cause);
  return [words, resumes && "turns on again afterwards"].filter(Boolean).join(" · ");
}

// A hold renews its time limit, so that is no end. The driver cannot tell one with `override` from a timed command.
function mayRenew({ namespace }, { reason, by }) {
  if (reason !== "rule") return !reason || reason === "held";
  const rules = items("rules").filter((file) => file.namespace === namespace).flatMap((file) => file.rules);
  const namesakes = rules.filter(({ name }) => name === by);
  return !namesakes.length || namesakes.some((rule) => "while" in rule || "until" in rule);
}

// What the driver has decided for an output. An output `isDue` if it is off, but will turn on without another command.
function decisionIn(device, report = {}, value) {
  const { reason, resumes, off_at: offAt, uptime_ms: uptime, readAt } = report;
  const hasEnd = offAt && value && !mayRenew(device, report);
  return {
    reason: reasonIn(device, report),
    look: ["blocked", "no_verdict"].includes(reason) ? "blocked" : "",
    isDue: resumes || reason === "waiting",
    fadeLevel: report.level_pct,
    endsAt: hasEnd ? readAt + offAt - uptime : 0,
  };
}

// A brightness without settings of its own is the `dimmer` of its output's row.
function withDimmers(device, rows) {
  const outputRowOf = ({ name, control }) => control && BRIGHTNESS.test(name) && !Object.keys(settingsOf(device, name)).length
    && rows.find((row) => row.name === outputOf(name) && row.control?.type === "switch");
  return rows.filter((row) => !outputRowOf(row)).map((row) => ({ ...row, dimmer: rows.find((other) => outputRowOf(other) === row) }));
}

function readingRows(device, readings, send) {
  const reading = readingOf(device);
  const controls = controlsOf(reading);
  const isWorking = Object.keys(readings).length && !reading.problem;
  const names = Object.keys({ ...reading.units, ...controls, ...readings })
    .filter((name) => Object.hasOwn(readings, name) || (isWorking && own(controls, name)));
  // Where the project's files give no order, controls come first.
  const keys = ["on", ...names.filter((name) => own(controls, name)), ...names].map((name) => `${device.name}.${name}`);
  const order = [...layoutOf(device).order, ...keys];
  const rankOf = (name) => order.indexOf(`${device.name}.${outputOf(name)}`);
  const main = ["on", "mode", "state"].find((name) => names.includes(name));
  return [...names].sort((a, b) => rankOf(a) - rankOf(b) || BRIGHTNESS.test(a) - BRIGHTNESS.test(b)).map((name) => {
    const [value, unit, control] = [own(readings, name), own(reading.units, name), own(controls, name)];
    const isOutputOn = own(readings, outputOf(name)) === true;
    const turnsOn = name === "brightness_pct" || (BRIGHTNESS.test(name) && !isOutputOn && own(controls, outputOf(name)));
    const also = turnsOn ? { [outputOf(name)]: true } : {};
    const decision = decisionIn(device, own(reading.reports, name) ?? (name === main ? reading.reports.on : undefined), value);
    // A light that fades out reports the "off" that it will reach.
    const isFadingOut = value === false && decision.fadeLevel !== undefined;
    return {
      ...placeOf(device, name),
      ...decision,
      name, control, isOutputOn,
      value: isFadingOut || value,
      isOutputOff: own(readings, outputOf(name)) === false,
      label: titleOf(device, name, unit),
      shortLabel: shortLabelOf(device, name, unit),
      text: textOf(name, value, unit, own(reading.decimals, name)),
      unit: unitOf(unit),
      history: reading.history,
      send: (wanted) => send({ action: "set", ...also, [name]: wanted }),
    };
  });
}

// The actions without members share a row, except those that are folded or have settings of their own.
function buttonRows(device, label, send) {
  const { actions } = readingOf(device);
  const names = Object.keys(actions).filter((name) => !Object.keys(actions[name]).length && !(actions.set?.on && name === "toggle"));
  const isApart = (name) => placeOf(device, name).isFolded || Object.keys(settingsOf(device, name)).length;
  const lists = [names.filter((name) => !isApart(name)), ...names.filter(isApart).map((name) => [name])];
  return lists.filter((list) => list.length).map((list) => ({
    ...placeOf(device, list[0]),
    name: `${list[0]}()`,
    label,
    shortLabel: "",
    control: { type: "buttons", options: list.map((name) => [name, settingsOf(device, name).label ?? labelOf(name)]) },
    send: (action) => send({ action }),
  }));
}

// A Device that does not work gets a row without a name, even if it is hidden.
export function rowsOf(device) {
  const { label = device.name, group = "" } = settingsOf(device);
  const { health, look, message } = healthOf(device);
  const readings = (device.phase === "Running" && readingOf(device).history.at(-1)?.[1]) || {};
  const send = (action) => act(`/api/devices/${path(device.namespace, device.name)}`, action);
  const rows = [...withDimmers(device, readingRows(device, readings, send)), ...(Object.keys(readings).length ? buttonRows(device, label, send) : [])];
  const hasTrouble = message || look === "bad" || device.phase !== "Running";
  if (hasTrouble) rows.unshift({ name: "", label, group, look, note: message, text: look === "good" ? "" : health });
  return rows.filter(({ isHidden }) => !isHidden).map((row) => ({ ...row, owner: idOf(device), isOld: readingOf(device).isOld }));
}

// A Device wins a name that a sequence has too.
function sequenceSettingsOf(rules, name) {
  const isDevice = item("device", `${rules.namespace}/${name.split(".")[0]}`)?.project === rules.project;
  return (!isDevice && own(layoutOf(rules).settings, name)) || {};
}

// A sequence has a row while it runs, and always if the layout gives it a Start button.
function sequenceRow(rules, rule, at) {
  const { label = rule.name, group = "", hidden, confirm, start } = sequenceSettingsOf(rules, rule.name);
  if (hidden || !(rule.running || start)) return null;
  const isUnknown = rule.state === "unknown" && rule.running === undefined;
  const detail = rule.secondsLeft === undefined ? rule.reason?.split("; ").at(-1) : `${countdownText(rule.secondsLeft * 1000)} left`;
  return {
    name: `sequence ${at + 1}`,
    sequence: rule.name,
    label, group, isUnknown,
    asksFirst: confirm,
    isAlwaysShown: start,
    note: (rule.running ? ["running", detail] : [isUnknown && "state unknown"]).filter(Boolean).join(" · "),
    control: { type: "buttons", options: [rule.running ? ["stop", "Stop"] : ["start", "Start"]] },
    send: (verb) => operateSequence(rules, rule.name, verb),
  };
}

// A row for the file's problem, and those of its sequences.
export function rowsOfRules(rules) {
  const rows = rules.rules.map((rule, at) => sequenceRow(rules, rule, at));
  if (rules.message) rows.unshift({ name: "", label: "Rules", group: "", look: "bad", note: rules.message });
  return rows.filter(Boolean).map((row) => ({ ...row, owner: `rules ${idOf(rules)}` }));
}
