// What the server has told: items by kind and id. Who draws, reads it here.

const kinds = new Map();

export const items = (kind) => [...(kinds.get(kind)?.values() ?? [])];
export const item = (kind, id) => kinds.get(kind)?.get(id);

// Takes one line of the feed: changes, or everything anew.
export function take({ fresh, changes }) {
  if (fresh) kinds.clear();
  for (const { kind, id, item } of changes) {
    if (!kinds.has(kind)) kinds.set(kind, new Map());
    if (item === null) kinds.get(kind).delete(id);
    else kinds.get(kind).set(id, item);
  }
}

export const idOf = (pod) => `${pod.namespace}/${pod.name}`;
// Known once everything else is.
export const cluster = () => item("cluster", "") ?? { may: {} };
export const newest = (moves) => moves.sort((a, b) => b.created.localeCompare(a.created) || b.name.localeCompare(a.name));
export const moveOf = (pod) =>
  items("move").find((move) => !move.over && move.pod === pod.name && move.namespace === pod.namespace);

const numbered = new Intl.Collator("en", { numeric: true });
export const byName = (a, b) => numbered.compare(a.name, b.name) || numbered.compare(a.namespace ?? "", b.namespace ?? "");

// The Device whose card stands for this pod, if it is a driver.
export const deviceOf = (pod) => (pod.owner === "Device" ? item("device", idOf(pod).replace(/-driver$/, "")) : undefined);

// The time zone of a pod's project or rules. Undefined stands for the browser's.
export function zoneOf(pod) {
  const program = item("program", `${pod.namespace}/${pod.owner || "Pod"}/${pod.ownerName || pod.name}`);
  const project = program?.project ?? pod.labels["kube32.io/project"];
  const parts = ["rules", "device", "program"].flatMap(items).filter((part) => project && part.project === project && part.namespace === pod.namespace);
  return knownZone([item("rules", idOf(pod)), ...parts].find((part) => part?.zone)?.zone);
}

export function knownZone(timeZone) {
  try {
    return new Intl.DateTimeFormat("en", { timeZone }).resolvedOptions().timeZone;
  } catch {
    return undefined;
  }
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
