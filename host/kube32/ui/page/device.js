// The virtual board: a dialog with a node's screen, keys, button, LED and sound.

import { serverTime } from "./clock.js";
import { $, el, write } from "./dom.js";
import { codeOf, drawKeys } from "./keys.js";
import { act, path, readLines } from "./link.js";
import { drawWiring } from "./wiring.js";

const dialog = $("#device");
const screen = $("canvas", dialog);
let url, layout, state, audio, stop;
let inputs = Promise.resolve();
let tonesEnd = 0;

export async function openDevice(node) {
  const { signal } = (stop = new AbortController());
  [url, state] = [`/api/nodes/${path(node)}/hardware`, null];
  write($("h2", dialog), node);
  $(".live", dialog).hidden = true;
  tell("");
  dialog.showModal();
  dialog.focus();
  while (!signal.aborted) {
    await readLines(url, take, signal).catch((error) => signal.aborted || tell(error.message));
    await new Promise((resume) => setTimeout(resume, 1000));
    if (!signal.aborted) state = null;
  }
}

const tell = (text) => write($(".problem", dialog), text);

// One after the other, so that keys keep their order.
function send(input, value) {
  const target = `${url}/${input}`;
  const at = serverTime();
  inputs = inputs.then(() => act(target, { value }, at)).then(() => tell(""), (error) => tell(error.message));
}

function take(line) {
  if (line.error) tell(line.error);
  if (line.layout) drawKeys($(".keys", dialog), (layout = line.layout), (code) => send("keys", code));
  if (!line.state) return;
  if (state) playTones(state.speaker, line.state.speaker);
  else tell("");
  state = line.state;
  $(".live", dialog).hidden = false;
  write($(".model", dialog), state.board);
  $(".keys", dialog).hidden = !state.keyboard;
  $(".sound", dialog).hidden = !state.speaker;
  $(".button", dialog).hidden = !state.simulated || state.pins[0]?.pin !== 0;
  screen.hidden = !state.display || !state.simulated;
  drawLed($(".led", dialog), state.led?.color);
  drawStrips($(".strips", dialog), state.strips ?? {});
  if (line.pixels) drawScreen(atob(line.pixels), state.display);
  drawWiring($(".wiring", dialog), state, send);
}

// An LED's values are linear in light, and a monitor's are not.
const glow = (value) => Math.round(255 * Math.min(1, value / 255) ** 0.25);

function drawLed(led, color) {
  led.hidden = !color;
  if (!color) return;
  const channels = color.match(/\w\w/g).map((hex) => glow(parseInt(hex, 16)));
  led.style.color = `rgb(${channels})`;
  led.setAttribute("aria-label", `LED ${color}`);
}

function drawStrips(parent, strips) {
  parent.replaceChildren(...Object.entries(strips).map(([pin, { colors, pixelBytes }]) => {
    const pixels = (colors.match(new RegExp(`\\w{${2 * pixelBytes}}`, "g")) ?? []).map((color, index) => {
      const [red, green, blue, white = 0] = color.match(/\w\w/g).map((hex) => parseInt(hex, 16));
      const pixel = el("i", { title: `${index}: #${color}` });
      pixel.style.color = `rgb(${[red, green, blue].map((value) => glow(value + white))})`;
      return pixel;
    });
    return el("figure", {}, el("figcaption", {}, `Strip on GPIO ${pin}`), ...pixels);
  }));
}

function drawScreen(bytes, { width, height }) {
  const image = new ImageData(width, height);
  for (let i = 0; i < width * height; i++) {
    const color = bytes.charCodeAt(2 * i) | (bytes.charCodeAt(2 * i + 1) << 8);
    image.data.set([((color >> 11) * 255) / 31, (((color >> 5) & 63) * 255) / 63, ((color & 31) * 255) / 31, 255], 4 * i);
  }
  Object.assign(screen, { width, height }).getContext("2d").putImageData(image, 0, 0);
}

function playTones(before, now) {
  if (!now || now.toneCount <= before.toneCount || !$(".sound input", dialog).checked) return;
  audio ??= new AudioContext();
  for (const { hz, ms } of now.tones.slice(before.toneCount - now.toneCount)) {
    const wave = new OscillatorNode(audio, { type: "square", frequency: hz });
    wave.connect(new GainNode(audio, { gain: 0.05 })).connect(audio.destination);
    wave.start((tonesEnd = Math.max(tonesEnd, audio.currentTime)));
    wave.stop((tonesEnd += ms / 1000));
  }
}

// Tab and Escape stay the dialog's, and a focused control keeps the keys that operate it.
dialog.addEventListener("keydown", (event) => {
  const operates = event.target !== dialog && !/^\S$/.test(event.key);
  const code = state?.keyboard && !operates && codeOf(event, layout);
  if (!code) return;
  event.preventDefault();
  if (!event.repeat) send("keys", code);
});
dialog.addEventListener("close", () => stop.abort());
$(".close", dialog).addEventListener("click", () => dialog.close());
$(".case", dialog).addEventListener("click", (event) => event.detail && dialog.focus({ preventScroll: true }));
$(".case", dialog).after(el("div", { class: "strips" }));
$(".panel", dialog).append(el("button", {
  type: "button",
  class: "button",
  title: "Button on GPIO 0",
  onpointerdown: (event) => {
    event.target.setPointerCapture(event.pointerId);
    send("pins/0", "low");
  },
  onpointerup: () => send("pins/0", "open"),
  onpointercancel: () => send("pins/0", "open"),
  onclick: (event) => event.detail || ["low", "open"].forEach((level) => send("pins/0", level)),
}, "G0"));
