// The Cardputer's keyboard. Modifiers latch until the next key.

import { el } from "./dom.js";

const SILENT = ["Fn", "Shift", "Ctrl", "Opt", "Alt"];
const SHORT = { Backspace: "del", Enter: "ok", Tab: "tab", Space: "spc", Shift: "Aa", Fn: "fn", Ctrl: "ctl", Opt: "opt", Alt: "alt" };
const WITH_FN = { Up: "↑", Down: "↓", Left: "←", Right: "→", Esc: "esc" };

export function drawKeys(place, layout, typed) {
  const silent = [...SILENT];
  const latched = (at) => keys[at].getAttribute("aria-pressed") === "true";
  const modifiers = Object.values(layout.modifiers);
  const nameOf = (code) => Object.keys(layout.named).find((name) => layout.named[name] === code);

  function press(at) {
    if (modifiers.includes(at)) return keys[at].setAttribute("aria-pressed", !latched(at));
    const held = modifiers.reduce((bits, key, bit) => bits | (latched(key) << bit), 0);
    for (const modifier of modifiers) keys[modifier].setAttribute("aria-pressed", false);
    typed((held ? String.fromCharCode(layout.prefix | held) : "") + layout.plain[at]);
  }

  const keys = [...layout.plain].map((code, at) => {
    const name = code === "\0" ? silent.shift() : nameOf(code) ?? code;
    const shifted = layout.shifted[at].toLowerCase() === code ? "" : layout.shifted[at];
    return el("button", {
      type: "button",
      class: name in SHORT && "named",
      title: code in layout.with_fn && `Fn: ${nameOf(layout.with_fn[code])}`,
      "aria-label": name,
      "aria-pressed": modifiers.includes(at) && "false",
      onclick: () => press(at),
    }, SHORT[name] ?? name, el("small", {}, shifted), el("i", {}, WITH_FN[nameOf(layout.with_fn[code])] ?? ""));
  });
  place.replaceChildren(...keys);
}

// The code for a key of the computer's keyboard, if the Cardputer has one.
export function codeOf(event, layout) {
  if (event.metaKey || (event.ctrlKey && !event.altKey) || event.key === "Tab") return undefined;
  if (/^[ -~]$/.test(event.key)) return event.key;
  const code = layout.named[event.key.replace("Arrow", "")];
  return code in layout.arrow_codes ? String.fromCharCode(layout.arrow_codes[code]) : code;
}
