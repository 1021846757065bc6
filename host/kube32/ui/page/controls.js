// Draws the rows of rows.js, and sends what their controls are set to.

import { $, arrange, el, svg, write } from "./dom.js";
import { countdownText } from "./values.js";

const [WIDTH, HEIGHT] = [100, 24];
const MESSAGE_MS = 30_000;
// A phone closes its keyboard before the user can tap Set.
const EDIT_MS = 10_000;
const DOUBLE_TAP_MS = 400;
const TURNS_OFF = [false, 0, "off", "stop", "close"];
// By a row's owner, name and control: its element, its latest `row`, and the `message` about its last command.
const views = new Map();

export function drawRows(parent, rows) {
  arrange(parent, rows.map((row) => {
    const key = JSON.stringify([row.owner, row.name, row.control, row.dimmer?.control]);
    if (!views.has(key)) views.set(key, newView(row));
    const view = views.get(key);
    view.row = row;
    draw(view);
    return view.element;
  }));
}

setInterval(() => {
  for (const [key, view] of views) {
    if (view.element.isConnected) drawNote(view);
    else views.delete(key);
  }
}, 1000);

function newView({ owner, name, control, dimmer }) {
  const view = { input: control && newInput(control), slider: dimmer && newInput(dimmer.control) };
  const text = el("div", {}, el("p", { class: "name" }), el("p", { class: "note" }), el("p", { class: "error", role: "alert" }));
  const element = view.element = el("form", { "data-of": owner, "data-entity": name, "data-kind": control?.type ?? "value" }, text);
  if (!control) {
    element.append(svg("svg", { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", role: "img" }, svg("title"), svg("path")), el("b"));
    return view;
  }
  element.append(view.slider ?? "", view.input);
  element.oninput = () => (view.isEdited = true);
  element.onsubmit = (event) => {
    event.preventDefault();
    submit(view, wantedBy(view, event.submitter));
  };
  if (["number", "text"].includes(control.type)) addSetButton(view);
  else if (dimmer) element.onchange = () => submit(view, view.slider.valueAsNumber, view.row.dimmer);
  else element.onchange = () => submit(view, wantedBy(view));
  if (control.type === "range") element.append(el("b"));
  return view;
}

function newInput({ type, options, min, max, step }) {
  if (type === "switch") return el("button", { role: "switch" }, el("i"));
  if (type === "buttons") return el("span", { class: "buttons" }, ...options.map(([value, label]) => el("button", { value }, label)));
  if (type === "select") return el("select", {}, ...options.map((option) => el("option", { value: option }, option)));
  if (type === "number") return el("input", { type, required: true, min, max, step: step ?? "any" });
  return type === "range" ? el("input", { type, min, max }) : el("input", { type, maxlength: max });
}

function addSetButton(view) {
  const { element } = view;
  let timer;
  // Safari does not focus a clicked button, so the field keeps the focus instead.
  element.append(el("span", { class: "unit" }), el("button", { onmousedown: (event) => event.preventDefault() }, "Set"));
  element.addEventListener("keydown", (event) => event.key === "Escape" && endEdit(view));
  element.addEventListener("focusin", () => clearTimeout(timer));
  element.addEventListener("focusout", ({ relatedTarget }) => {
    if (!relatedTarget) timer = setTimeout(() => endEdit(view), EDIT_MS);
    else if (!relatedTarget.closest("dialog") && !element.contains(relatedTarget)) endEdit(view);
  });
}

function endEdit(view) {
  view.isEdited = false;
  draw(view);
}

function wantedBy({ input, row: { control, value } }, button) {
  if (control.type === "switch") return value !== true;
  if (control.type === "buttons") return button.value;
  return ["number", "range"].includes(control.type) ? input.valueAsNumber : input.value;
}

// The question before a command, or "" if there is none.
function questionFor({ asksFirst, control, label, unit, isOutputOn }, wanted) {
  const isSpared = TURNS_OFF.includes(wanted) && asksFirst !== "always";
  if (!asksFirst || isSpared || (control.type === "range" && isOutputOn)) return "";
  if (control.type === "switch") return `Turn ${label} ${wanted ? "on" : "off"}?`;
  if (control.type === "buttons") return `${label}: ${new Map(control.options).get(wanted)}?`;
  return `Set ${label} to ${`${wanted} ${unit}`.trim()}?`;
}

// Cancel has the focus, and the second half of a double tap cannot confirm.
// The dialog has no form, because WebKit would refuse to submit it under the page's Content-Security-Policy.
function isConfirmed(question) {
  const onclick = ({ target }) => dialog.close(target.value);
  const confirm = el("button", { value: "yes", class: "main", disabled: true, onclick }, "Confirm");
  setTimeout(() => (confirm.disabled = false), DOUBLE_TAP_MS);
  const dialog = el("dialog", { "aria-label": question }, el("h2", {}, question),
    el("footer", {}, el("button", { value: "", onclick }, "Cancel"), confirm));
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((resolve) => dialog.addEventListener("close", () => {
    dialog.remove();
    resolve(dialog.returnValue === "yes");
  }));
}

const stateOf = ({ value, blockedBy, trouble }) => JSON.stringify([value, blockedBy, trouble]);

// A message lasts until a command to its Device succeeds, until its row contradicts it, or for MESSAGE_MS.
async function submit(view, wanted, target = view.row) {
  const question = questionFor(target, wanted);
  if (question && !await isConfirmed(question)) return endEdit(view);
  const tell = (text, isTrue) => (view.message = { text, isTrue, until: Date.now() + MESSAGE_MS });
  try {
    const heldBy = (await target.send(wanted))?.heldBy;
    for (const other of views.values()) if (other.row.owner === view.row.owner) other.message = null;
    if (heldBy) tell(`The rule "${heldBy}" is in charge now, and will change it back.`, (row) => row.heldBy === heldBy);
  } catch (error) {
    const state = stateOf(view.row);
    tell(error.message, (row) => stateOf(row) === state);
  }
  endEdit(view);
}

function draw(view) {
  const { element, input, row } = view;
  element.dataset.look = row.blockedBy ? "blocked" : row.look ?? "";
  write($(".name", element), row.label);
  drawNote(view);
  if ($("b", element)) write($("b", element), row.text ?? "");
  if ($(".unit", element)) write($(".unit", element), row.unit);
  if (!input) return drawPlot(element, row);
  if (row.control.type === "buttons") return;
  if (view.slider) drawSlider(view);
  element.classList.toggle("dark", Boolean(row.dimmer ? !row.value : row.control.type === "range" && row.isOutputOff));
  input.setAttribute("aria-label", row.label);
  const shown = String(row.value ?? "");
  if (row.control.type === "switch") input.setAttribute("aria-checked", row.value === true);
  else if (!view.isEdited && input.value !== shown) input.value = shown;
}

// A light that is off has its slider at the low end, whatever brightness it remembers.
function drawSlider({ slider, isEdited, row: { value, dimmer } }) {
  slider.setAttribute("aria-label", dimmer.label);
  const shown = String(value ? dimmer.value ?? "" : dimmer.control.min);
  if (!isEdited && slider.value !== shown) slider.value = shown;
}

function levelOf({ dimmer, value, fadeLevel }) {
  if (fadeLevel !== undefined) return `fading, now ${Math.round(fadeLevel)} %`;
  return dimmer && value && dimmer.text;
}

function deciderOf({ blockedBy, heldBy, startedBy, value }) {
  if (blockedBy) return `blocked by ${blockedBy}`;
  if (heldBy) return `kept ${value === false ? "off" : "on"} by ${heldBy}`;
  return startedBy && `turned on by ${startedBy}`;
}

function drawNote(view) {
  const { element, row, message } = view;
  if (message && (Date.now() > message.until || !message.isTrue(row))) view.message = null;
  const leftMs = row.endsAt - Date.now();
  const error = view.message?.text ?? "";
  const notes = [row.note, levelOf(row), deciderOf(row), leftMs > 0 && `off in ${countdownText(leftMs)}`];
  write($(".note", element), notes.filter((note) => note && note !== error).join(" · "));
  write($(".error", element), error);
}

const isPlottable = (value) => typeof value === "number";

// The last minutes of a number that has changed. Only the web UI has them.
function drawPlot(element, { name, value, history = [] }) {
  const values = history.map(([, readings]) => readings[name]).filter(isPlottable);
  const [least, most] = [Math.min(...values), Math.max(...values)];
  const hasPlot = isPlottable(value) && most > least;
  $("b", element).title = isPlottable(value) ? value : "";
  write($("title", element), hasPlot ? `${name}: ${least} to ${most}` : "");
  $("svg", element).classList.toggle("unseen", !hasPlot);
  $("path", element).setAttribute("d", hasPlot ? outline(history, name, least, most) : "");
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
