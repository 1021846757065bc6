// Draws the rows of rows.js, and sends what their controls are set to.

import { guardSlider, isPending, isStale, settle, whilePending } from "./commands.js";
import { $, arrange, el, write } from "./dom.js";
import { drawSparkline, newSparkline } from "./sparkline.js";
import { countdownText } from "./values.js";

const MESSAGE_MS = 30_000;
// A phone closes its keyboard before the user can tap Set.
const EDIT_MS = 10_000;
const CONFIRM_DELAY_MS = 400;
const TURNS_OFF = [false, 0, "off", "stop", "close"];
// By a row's owner, name and control: its element, its latest `row`, and the `message` about its last command.
const views = new Map();

export function drawRows(parent, rows) {
  arrange(parent, rows.map((row) => {
    // Start and Stop are one button.
    const key = JSON.stringify([row.owner, row.name, row.sequence ?? row.control, row.dimmer?.control]);
    if (!views.has(key)) views.set(key, newView(row));
    const view = views.get(key);
    view.row = row;
    draw(view);
    return view.element;
  }));
}

setInterval(() => {
  for (const [key, view] of views) {
    if (view.element.isConnected) drawStatus(view);
    else if (!view.message && !view.sending) views.delete(key);
  }
}, 1000);

function newView({ owner, name, control, dimmer }) {
  const view = { input: control && newInput(control), slider: dimmer && newInput(dimmer.control), sending: 0 };
  const text = el("div", {}, el("p", { class: "name" }), el("p", { class: "note" }), el("p", { class: "error", role: "alert" }));
  const element = view.element = el("form", { "data-of": owner, "data-entity": name, "data-kind": control?.type ?? "value" }, text);
  if (!control) {
    element.append(newSparkline(), el("b"));
    return view;
  }
  view.controls = el("fieldset", {}, view.slider ?? "", view.input);
  element.append(view.controls);
  element.oninput = () => {
    view.isEdited = true;
    drawStatus(view);
  };
  element.onsubmit = (event) => {
    event.preventDefault();
    if (isTyped(control)) submitValue(view, view.input, view.row);
    else submit(view, event.submitter, view.row, control.type === "switch" ? meaningOf(view.row) : event.submitter.value);
  };
  if (isTyped(control)) addSetButton(view);
  else element.onchange = ({ target }) => submitValue(view, target, view.row.dimmer ?? view.row);
  const slider = $("[type=range]", element);
  if (slider) guardSlider(slider, () => endEdit(view));
  if (control.type === "range") view.controls.append(el("b"));
  return view;
}

const isTyped = ({ type }) => ["number", "text"].includes(type);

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
  view.controls.append(el("span", { class: "unit" }), el("button", { onmousedown: (event) => event.preventDefault() }, "Set"));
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

// What a tap on a switch or on the button of a sequence would send. For other controls, it is the present value.
function meaningOf({ control, sequence, value, isDue }) {
  if (control?.type === "switch") return value !== true && !isDue;
  return sequence === undefined ? value : control.options[0][0];
}

const valueOf = (input) => (["number", "range"].includes(input.type) ? input.valueAsNumber : input.value);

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
  setTimeout(() => (confirm.disabled = false), CONFIRM_DELAY_MS);
  const dialog = el("dialog", { "aria-label": question }, el("h2", {}, question),
    el("footer", {}, el("button", { value: "", onclick }, "Cancel"), confirm));
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((resolve) => dialog.addEventListener("close", () => {
    dialog.remove();
    resolve(dialog.returnValue === "yes");
  }));
}

// A value that is chosen while another is pending follows it, unless that one fails.
async function submitValue(view, input, target) {
  view.chosen = valueOf(input);
  if (isPending(input)) return;
  let sent;
  while (sent !== view.chosen) {
    sent = view.chosen;
    if (!await submit(view, input, target, sent)) return endEdit(view);
  }
  if (valueOf(input) === sent) endEdit(view);
}

// Returns whether the command has succeeded.
async function submit(view, control, target, wanted) {
  const meaning = meaningOf(view.row);
  const question = questionFor(target, wanted);
  const what = nameOfCommand(target, wanted);
  if (question && !await isConfirmed(question)) return false;
  view.message = null;
  view.sending++;
  drawStatus(view);
  try {
    await whilePending(control, () => target.send(wanted));
    return true;
  } catch (error) {
    const lifeMs = TURNS_OFF.includes(wanted) ? Infinity : MESSAGE_MS;
    view.message = { text: `${what} failed: ${error.message}`, meaning, reason: view.row.reason, lifeMs, since: Date.now() };
    return false;
  } finally {
    view.sending--;
    drawStatus(view);
  }
}

function nameOfCommand({ control }, wanted) {
  if (control.type === "switch") return `Turning ${wanted ? "on" : "off"}`;
  return control.type === "buttons" ? new Map(control.options).get(wanted) : "Setting it";
}

// A failed "off" stays until the row shows another state. Other messages also end with the row's reason, and after
// MESSAGE_MS. None ends while the state is unknown.
function expireMessage(view) {
  const { message, row } = view;
  if (isStale() || row.isOld || row.isUnknown) message.since = Date.now();
  else if (meaningOf(row) !== message.meaning || Date.now() - message.since > message.lifeMs) view.message = null;
  else if (message.lifeMs < Infinity && row.reason !== message.reason) view.message = null;
}

// A tap that was meant to turn something off must not turn it on because it has just ended by itself.
// The reverse is harmless, and something that blinks must remain stoppable.
function noteMeaning(view, button) {
  const meaning = meaningOf(view.row);
  if (TURNS_OFF.includes(view.meaning) && !TURNS_OFF.includes(meaning)) settle(button);
  view.meaning = meaning;
}

function draw(view) {
  const { element, input, row } = view;
  element.dataset.look = row.look ?? "";
  write($(".name", element), row.label);
  drawStatus(view);
  if ($("b", element)) write($("b", element), row.text ?? "");
  if ($(".unit", element)) write($(".unit", element), row.unit);
  if (!input) {
    $("b", element).title = typeof row.value === "number" ? row.value : "";
    return drawSparkline(element, row);
  }
  if (row.sequence !== undefined) drawSequenceButton(view, $("button", input));
  if (row.control.type === "buttons") return;
  if (view.slider) drawSlider(view);
  element.classList.toggle("dark", Boolean(row.dimmer ? !row.value : row.control.type === "range" && row.isOutputOff));
  input.setAttribute("aria-label", row.label);
  const shown = String(row.value ?? "");
  if (row.control.type === "switch") drawSwitch(view);
  else if (!view.isEdited && input.value !== shown) input.value = shown;
}

function drawSwitch(view) {
  const { input, row } = view;
  input.setAttribute("aria-checked", row.value === true);
  input.classList.toggle("due", Boolean(row.isDue));
  noteMeaning(view, input);
}

function drawSequenceButton(view, button) {
  const [[verb, label]] = view.row.control.options;
  button.value = verb;
  write(button, label);
  noteMeaning(view, button);
}

// A light that is off has its slider at the low end, whatever brightness it remembers.
function drawSlider({ slider, isEdited, row: { value, dimmer, fadeLevel } }) {
  slider.setAttribute("aria-label", dimmer.label);
  const shown = String(value ? fadeLevel ?? dimmer.value ?? "" : dimmer.control.min);
  if (!isEdited && slider.value !== shown) slider.value = shown;
}

function levelOf({ dimmer, value, fadeLevel }) {
  if (fadeLevel !== undefined) return `fading, now ${Math.round(fadeLevel)} %`;
  return dimmer && value && dimmer.text;
}

// A countdown runs only while the Device reports, because nothing else confirms it.
function notesOf({ row, sending, isEdited }) {
  if (sending) return ["sending…"];
  if (isEdited && isTyped(row.control)) return ["not sent yet"];
  const leftMs = isStale() || row.isOld ? 0 : row.endsAt - Date.now();
  return [row.isOld && "no recent report", row.note, levelOf(row), row.reason, leftMs > 0 && `off in ${countdownText(leftMs)}`];
}

// Draws what can change without a new row.
function drawStatus(view) {
  const { element, controls, row } = view;
  if (view.message) expireMessage(view);
  if (controls) controls.disabled = isStale() || Boolean(row.isUnknown);
  element.classList.toggle("old", Boolean(row.isOld));
  element.classList.toggle("unsent", Boolean(view.isEdited && !view.sending && isTyped(row.control)));
  write($(".note", element), notesOf(view).filter(Boolean).join(" · "));
  write($(".error", element), view.message?.text ?? "");
}
