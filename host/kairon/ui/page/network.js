// The dialog with a machine's four network diagnostics.

import { sheet } from "./dialogs.js";
import { el } from "./dom.js";
import { path, read } from "./link.js";

const VIEWS = { "drop-reasons": "Drop reasons", effective: "Effective policy", stats: "Statistics", flows: "Flows" };

async function section(row, [view, title]) {
  let text = "";
  await read(`/api/v1/machines/${path(row.namespace, row.name)}/network-${view}`, (piece) => (text += piece));
  return el("details", { open: "" }, el("summary", {}, title), el("pre", {}, JSON.stringify(JSON.parse(text), null, 2)));
}

export async function showNetwork(_, row) {
  sheet(`Network of ${row.name}`, ...await Promise.all(Object.entries(VIEWS).map((view) => section(row, view))));
}
