// Takes a node away and back. Before it does, it says what becomes of each pod.

import { whilePending } from "./commands.js";
import { $, el, some, write } from "./dom.js";
import { act, path } from "./link.js";
import { notice } from "./notices.js";
import { byName, items } from "./state.js";

const dialog = $("#leave");
let chosen = "", opener;

export function askToLeave(node, button) {
  [chosen, opener] = [node, button];
  const here = items("pod").filter((pod) => pod.node === node && !pod.ended).sort(byName);
  const stay = here.filter((pod) => pod.owner === "DaemonSet");
  const go = here.filter((pod) => pod.owner !== "DaemonSet");
  const names = (pods) => el("ul", { class: "names" }, ...pods.map((pod) => el("li", {}, pod.name)));
  write($("h2", dialog), `Drain ${node}?`);
  $(".what", dialog).replaceChildren(
    el("p", {}, "The node will be cordoned, so no new pods are scheduled on it."),
    ...(go.length ? [
      el("p", {}, `${some(go.length, "pod")} will be live-migrated, one at a time. Pods that cannot migrate keep running here; none are deleted.`),
      names(go),
    ] : [el("p", {}, "There are no pods to migrate.")]),
    ...(stay.length ? [el("p", {}, "DaemonSet pods stay on the node:"), names(stay)] : []));
  $("[value=empty]", dialog).hidden = !go.length;
  write($("[value=cordon]", dialog), go.length ? "Cordon only" : "Cordon");
  dialog.returnValue = "";
  dialog.showModal();
}

dialog.addEventListener("close", () => dialog.returnValue && whilePending(opener, () => onNode(chosen, dialog.returnValue)));

export async function onNode(node, verb) {
  try {
    await act(`/api/nodes/${path(node)}/${verb}`);
  } catch (error) {
    notice(`Could not update node ${node}`, [error.message]);
  }
}
