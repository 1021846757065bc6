// The controls of a Device's entities: a switch, number, select, text or color for each reading that can be set.

import { $, el } from "./dom.js";

const drawn = new WeakMap();

// `controls` has each declaration by its reading. `send` takes an action, and `labelOf` a reading's name.
export function drawEntities(list, controls, readings, send, labelOf) {
  if (drawn.get(list) !== JSON.stringify(controls)) {
    drawn.set(list, JSON.stringify(controls));
    list.replaceChildren(...Object.entries(controls).map(([name, declared]) =>
      newRow(name, labelOf(name), declared, (value) => send({ action: "set", [name]: value }))));
  }
  for (const row of list.children) {
    const [control, value] = [$("[aria-label]", row), readings[row.dataset.entity]];
    if (control.matches("button")) control.setAttribute("aria-checked", value === true);
    else {
      row.dataset.reading = value ?? "";
      showReading(row, control);
    }
  }
}

// While a control has an edit, readings do not replace it.
function showReading(row, control) {
  const { reading, held } = row.dataset;
  if (held === undefined && control.value !== reading) control.value = reading;
}

function newRow(name, label, declared, set) {
  const control = newControl(declared);
  control.setAttribute("aria-label", label);
  const needsButton = ["number", "text"].includes(declared.type);
  const abandon = () => {
    row.removeAttribute("data-held");
    showReading(row, control);
  };
  const row = el("form", {
    "data-entity": name,
    oninput: () => row.toggleAttribute("data-held", true),
    onchange: () => needsButton || row.requestSubmit(),
    onsubmit: async (event) => {
      event.preventDefault();
      await set(wantedBy(control));
      row.removeAttribute("data-held");
    },
  }, el("span", { class: "name quiet" }, label), control);
  if (needsButton) {
    // Safari does not focus a clicked button, so the field keeps the focus instead.
    row.append(el("button", { onmousedown: (event) => event.preventDefault() }, "Set"));
    row.addEventListener("keydown", (event) => event.key === "Escape" && abandon());
    row.addEventListener("focusout", (event) => row.contains(event.relatedTarget) || abandon());
  }
  return row;
}

function newControl({ type, options, min, max, step }) {
  if (type === "switch") return el("button", { role: "switch" }, el("i"));
  if (type === "select") return el("select", {}, ...options.map((option) => el("option", { value: option }, option)));
  if (type === "number") return el("input", { type, required: true, min, max, step: step ?? "any" });
  return el("input", { type, maxlength: max });
}

function wantedBy(control) {
  if (control.matches("button")) return control.getAttribute("aria-checked") !== "true";
  return control.type === "number" ? control.valueAsNumber : control.value;
}
