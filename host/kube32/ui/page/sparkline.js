// The small plot in the row of a reading. A project's own page has no such history, and replaces this file.

import { $, svg, write } from "./dom.js";

const [WIDTH, HEIGHT] = [100, 24];

export const newSparkline = () =>
  svg("svg", { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", role: "img" }, svg("title"), svg("path"));

const isPlottable = (value) => typeof value === "number";

// The last minutes of a number that has changed.
export function drawSparkline(element, { name, value, history = [] }) {
  const values = history.map(([, readings]) => readings[name]).filter(isPlottable);
  const [least, most] = [Math.min(...values), Math.max(...values)];
  const hasPlot = isPlottable(value) && most > least;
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
