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

const numbered = new Intl.Collator("en", { numeric: true });
export const byName = (a, b) => numbered.compare(a.name, b.name) || numbered.compare(a.namespace ?? "", b.namespace ?? "");

export function knownZone(timeZone) {
  try {
    return new Intl.DateTimeFormat("en", { timeZone }).resolvedOptions().timeZone;
  } catch {
    return undefined;
  }
}
