// Modal dialogs, and the requests of their forms.

import { el, write } from "./dom.js";
import { act } from "./link.js";

export const send = (action, row) => submit(action, row, {});
const submit = (action, row, form) => act(`/api/${action}`, { ...form, object: row.name, namespace: row.namespace });

export function sheet(title, ...content) {
  const dialog = el("dialog", { class: "sheet", "aria-label": title, onclose: () => dialog.remove() },
    el("h2", {}, title), ...content,
    el("button", { type: "button", "data-action": "close", onclick: () => dialog.close() }, "Close"));
  document.body.append(dialog);
  dialog.showModal();
  return dialog;
}

function field([name, choices]) {
  const control = Array.isArray(choices)
    ? el("select", { name }, ...choices.map((choice) => el("option", {}, choice)))
    : el("input", { name, autocomplete: "off" });
  return el("label", {}, name[0].toUpperCase() + name.slice(1), control);
}

// Returns a button's handler that asks for `fields` first. The dialog stays open to show output or an error.
export const ask = (fields, note = "", fixed = {}) => (action, row, label) => {
  const output = el("pre", { role: "status" }), confirm = el("button", { type: "submit" }, label);
  async function onsubmit(event) {
    event.preventDefault();
    confirm.disabled = true;
    const values = { ...Object.fromEntries(new FormData(event.target)), ...fixed };
    const text = await submit(action, row, values).catch((error) => `Error: ${error.message}`);
    confirm.disabled = false;
    if (text) write(output, text);
    else dialog.close();
  }
  const form = el("form", { onsubmit }, el("p", {}, note), ...Object.entries(fields).map(field), confirm);
  const dialog = sheet(`${label}: ${row.name}`, form, output);
};
