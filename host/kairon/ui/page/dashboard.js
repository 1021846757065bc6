// The lists and their buttons.

import { openConsole } from "./consoles.js";
import { ask, send, sheet } from "./dialogs.js";
import { $, arrange, el, write } from "./dom.js";
import { act } from "./link.js";
import { showNetwork } from "./network.js";
import { notice } from "./notices.js";

const REFRESH_MS = 1500;
const RECOVERIES = ["", "ConfirmDestinationCommitted", "ConfirmDestinationNotCommitted", "ForceAbort"];
let cluster;
// Elements by their row as JSON, so an unchanged row keeps its focus.
let drawn = new Map();

// For each list: [action, label, whether it is offered, what it does if it needs more than a click].
const BUTTONS = {
  machines(row) {
    const runs = row.phase === "Running", on = runs || row.phase === "Paused";
    const nodes = () => cluster.lists.nodes.rows.map((node) => node.name).filter((name) => name !== row.node);
    const warning = row.localDisk ? "This deletes the machine's local disk. Halt keeps it." : "This powers off the machine. Its PVCs are kept.";
    const omission = row.localDisk ? "The snapshot will not include the machine's local disk, which holds its boot disk or UEFI variables. " : "";
    return [
      ["start", "Start", !runs],
      ["pause", "Pause", runs],
      ["halt", "Halt", on, ask({}, "The guest shuts down, and its disks are kept.")],
      ["stop", "Stop", row.phase !== "Stopped", ask({}, warning, { discard: row.localDisk ? "yes" : "" })],
      ["migrate", "Migrate", row.node, (...target) =>
        ask({ node: ["", ...nodes()], strategy: ["auto", "live", "cold"] }, "Leave Node empty to let the controller choose. The strategy cold reboots the machine.")(...target)],
      ["snapshot", row.localDisk ? "Snapshot PVCs only" : "Snapshot", row.volumes,
        ask({ name: "" }, `${omission}The name is optional.`, { withoutLocalDisk: row.localDisk ? "yes" : "" })],
      ["logs", "Logs", row.node, async (action) => sheet(`Logs of ${row.name}`, el("pre", {}, await send(action, row)))],
      ["network", "Network", on && row.address, showNetwork],
      ["console", "Console", on, openConsole],
      ["vnc", "VNC", on && !row.sandbox, openConsole],
      ["exec", "Exec", runs && cluster.admin, ask({ command: "" }, "Runs a command in the guest, without a shell.")],
      ["state", "VM state", on && cluster.admin,
        ask({ action: ["list", "save", "restore", "delete"], tag: "" },
          "Tag is the name of a saved state. A restore discards all changes made since the state was saved.")],
    ];
  },
  migrations(row) {
    const { diagnosis = "Unknown", sourceRuntimeStatus: source, destinationRuntimeStatus: target } = row.recovery;
    const facts = `Diagnosis: ${diagnosis}. Source: ${source || "no response"}. Destination: ${target || "no response"}.`;
    return [
      ["cancel", "Cancel migration", row.cancellable],
      ["recover", "Recover", row.phase === "NeedsRecovery",
        ask({ action: RECOVERIES, reason: "" }, `${facts} A reason is required.`, { diagnosis })],
    ];
  },
  snapshots: (row) => [
    ["restore", "Restore", row.phase === "Succeeded",
      ask({ claim: "", volume: "" }, "Claim is the name of the PVC to create. Volume is required if the snapshot has several volumes.")],
  ],
  policies: () => [],
  nodes: (row) => [
    ["evacuate", "Drain", cluster.admin, ask({}, "Cordons the node and live-migrates its machines.")],
    ["uncordon", "Uncordon", cluster.admin && row.cordoned],
  ],
};

function button(row, [action, label, , perform = send]) {
  async function onclick() {
    try {
      await perform(action, row, label);
    } catch (error) {
      notice(`${label} ${row.name} failed`, [error.message]);
    }
  }
  return el("button", { type: "button", "data-action": action, onclick }, label);
}

function entry(list, row) {
  const facts = [row.namespace, row.machine, row.node, row.address, row.route, row.size, row.created, row.cordoned && "cordoned"];
  return el("li", { class: "entry", "data-name": row.name },
    el("b", {}, row.name),
    el("span", { "data-phase": row.phase }, row.phase),
    el("span", { class: "quiet" }, facts.filter(Boolean).join(" · ")),
    list === "migrations" ? el("progress", { "aria-label": "Memory transferred" }) : "",
    el("p", { class: "quiet" }, row.message),
    el("div", { class: "buttons" }, ...BUTTONS[list](row).filter((one) => one[2]).map((one) => button(row, one))));
}

function draw() {
  const before = drawn;
  drawn = new Map();
  write($("#server"), cluster.server);
  $("#sign-out").hidden = !cluster.signedIn;
  for (const [list, { rows, error }] of Object.entries(cluster.lists)) {
    write($(`[data-list=${list}] > p`), error || (rows.length ? "" : `No ${list}.`));
    arrange($(`[data-list=${list}] > ul`), rows.map(({ progress, ...row }) => {
      const key = list + JSON.stringify(row), element = before.get(key) ?? entry(list, row);
      $("progress", element)?.setAttribute("value", progress);
      drawn.set(key, element);
      return element;
    }));
  }
}

async function refresh() {
  try {
    if (!cluster || !document.hidden) cluster = await act("/api/overview");
    draw();
  } catch (error) {
    if (error.message === "sign in first") location.replace("/sign-in");
    write($("#server"), `Cannot refresh this page: ${error.message}`);
  }
  setTimeout(refresh, REFRESH_MS);
}

$("#sign-out").addEventListener("click", () => act("/api/sign-out").finally(() => location.replace("/sign-in")));
refresh();
