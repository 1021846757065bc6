// Puts the page together: what the server tells is drawn, at most once a frame.

import { drawBoard, dropPod } from "./board.js";
import { isStale } from "./commands.js";
import { $, el, write } from "./dom.js";
import { dragPods } from "./drag.js";
import { askToLeave, onNode } from "./leaving.js";
import { follow } from "./link.js";
import { drawMoves, move } from "./moves.js";
import { choosePod, drawPod } from "./pod.js";
import { drawProjects } from "./projects.js";
import { cluster, items, take } from "./state.js";

let due = false;
let heard = 0;
// The header's word and the explanation while the local server does not respond.
let loss = null;

function redraw() {
  if (!due) requestAnimationFrame(draw);
  due = true;
}

function draw() {
  due = false;
  const { name, user, namespace, trouble } = cluster();
  if (loss) drawLink(...loss);
  else if (name !== undefined) drawLink(trouble ? "disconnected" : "live", trouble && `${trouble}. Showing the last known state while reconnecting.`);
  drawBoard({ choose: choosePod, leave: askToLeave, back: (node) => onNode(node, "uncordon") });
  drawProjects(choosePod);
  drawMoves();
  drawPod();
  if (name === undefined) return;
  drawHint();
  write($("#cluster"), name);
  document.title = `${name} – Kube32`;
  write($("#who"), [user && user !== name && `as ${user}`, namespace && `namespace ${namespace}`].filter(Boolean).join(", "));
}

// What is missing in an empty cluster, and the command that brings it.
function drawHint() {
  const [pods, nodes] = [items("pod").length, items("node").length];
  const hint = nodes && !pods ? ["No pods yet. Create a project with kube32-cli new, then run:", "kube32-cli deploy"]
    : !nodes && !pods ? ["No nodes yet, or you lack permission to list them. Start one:", "kube32-sim --worker --kubeconfig worker.kubeconfig"] : null;
  $("#hint").hidden = !hint || Boolean(cluster().trouble);
  if (hint) $("#hint").replaceChildren(el("p", {}, hint[0]), el("code", {}, hint[1]));
}

function drawLink(word, trouble) {
  write($("#link"), word);
  $("#link").dataset.look = trouble ? "bad" : "good";
  document.body.classList.toggle("stale", Boolean(trouble));
  $("#trouble").hidden = !trouble;
  write($("#trouble"), trouble || "");
}

follow(
  (line) => {
    take(line);
    heard = Date.now();
    loss = null;
    redraw();
  },
  (refusal) => {
    const ended = "kube32-cli ui is not responding. If it has exited, restart it and open the new URL.";
    loss = [refusal ? "closed" : "disconnected", refusal || `${ended}${heard ? ` Last updated at ${new Date(heard).toLocaleTimeString()}.` : ""}`];
    redraw();
  },
);
dragPods($("#nodes"), () => cluster().may.move && !isStale(), (id, node) => dropPod(id, move(id, node), redraw));
