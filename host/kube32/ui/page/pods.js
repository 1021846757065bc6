// What follows from the items about a pod and its moves, and the words for its memory.

import { idOf, item, items, knownZone } from "./state.js";

// A timestamp has only whole seconds, so `revision` orders the moves within one.
export const newest = (moves) =>
  moves.sort((a, b) => b.created.localeCompare(a.created) || b.revision - a.revision || b.name.localeCompare(a.name));
export const moveOf = (pod) =>
  items("move").find((move) => !move.over && move.pod === pod.name && move.namespace === pod.namespace);

// The Device whose card stands for this pod, if it is a driver.
export const deviceOf = (pod) => (pod.owner === "Device" ? item("device", idOf(pod).replace(/-driver$/, "")) : undefined);

// The time zone of a pod's project or rules. Undefined stands for the browser's.
export function zoneOf(pod) {
  const program = item("program", `${pod.namespace}/${pod.owner || "Pod"}/${pod.ownerName || pod.name}`);
  const project = program?.project ?? pod.labels["kube32.io/project"];
  const parts = ["rules", "device", "program"].flatMap(items).filter((part) => project && part.project === project && part.namespace === pod.namespace);
  return knownZone([item("rules", idOf(pod)), ...parts].find((part) => part?.zone)?.zone);
}

// A driver's next version has a pod of the same name. A migrated program has only a new UID.
export function exceptionOf(pod) {
  const last = item("exception", idOf(pod));
  return last?.uid === pod.uid || pod.owner === "Deployment" ? last : undefined;
}

// How a pod looks, and the word that says why it is not simply running.
export function lookOf(pod) {
  const move = moveOf(pod);
  if (move) return ["busy", { Saving: "saving", Moving: "migrating" }[move.phase] ?? "migration pending"];
  if (pod.ended) return pod.state === "Completed" || pod.state === "Succeeded" ? ["ended", "done"] : ["bad", pod.state];
  if (deviceOf(pod)?.health === "Unhealthy") return ["bad", "unhealthy"];
  if (pod.ready && exceptionOf(pod)) return ["bad", "exception"];
  if (pod.ready) return ["good", pod.state === "Running" ? "" : pod.state];
  if (pod.state === "Running") return ["busy", "not ready"];
  return [["Pending", "ContainerCreating", "Terminating", "PodInitializing"].includes(pod.state) ? "busy" : "bad", pod.state];
}

export function bytes(number) {
  let size = number, unit = 0;
  for (; size >= 1024 && unit < 4; unit++) size /= 1024;
  return `${size < 10 && unit ? Math.round(size * 10) / 10 : Math.round(size)} ${["B", "KiB", "MiB", "GiB", "TiB"][unit]}`;
}
