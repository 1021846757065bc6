// Turns the responses of the page's pod into the items that the web UI gets from its server.

const namespace = "default";
// The last report of each named output, by DEVICE.OUTPUT.
const outputReports = new Map();
const NUMBER_BYTES = 4;
const NEWLINE = 10;

// The JSON in these bytes, or null.
export function parsed(bytes) {
  try {
    return JSON.parse(new TextDecoder().decode(bytes));
  } catch {
    return null;
  }
}

const isReport = (report) => typeof report?.ok === "boolean";

export function problemOf(report) {
  if (!isReport(report)) return "Its driver is not responding.";
  return [report.error, report.wiring].filter((text) => typeof text === "string").join(": ");
}

const numberAt = (body, at) => new DataView(body).getUint32(at, true);
export const versionOf = (state) => numberAt(state, 0);

const outputsOf = (project) => project.devices.flatMap(({ name, outputs }) => outputs.map((output) => `${name}.${output}`));

// The numbers of the named outputs that the next refresh reads: those that have waited longest.
export function dueOutputs(project) {
  const waits = outputsOf(project).map((key, number) => [outputReports.get(key)?.readAt ?? 0, number]);
  return waits.sort(([a], [b]) => a - b).slice(0, project.outputsPerState).map(([, number]) => number);
}

export const forgetOutput = (key) => outputReports.delete(key);

// After the version, a state has the response of each Device, of the rules and of the `outputs`, and last the time
// of the pod. Each follows its length.
export function responsesIn(state) {
  const responses = [];
  for (let at = NUMBER_BYTES; at < state.byteLength;) {
    const start = at + NUMBER_BYTES;
    at = start + numberAt(state, at);
    responses.push(parsed(state.slice(start, at)));
  }
  return responses;
}

// `responses` are those without the time.
export function stateChanges(project, responses, outputs) {
  const keys = outputsOf(project);
  responses.splice(responses.length - outputs.length).forEach((report, at) =>
    outputReports.set(keys[outputs[at]], { ...report, readAt: Date.now() }));
  const changes = project.devices.flatMap((device, at) => deviceChanges(project.name, device, responses[at]));
  changes.push({ kind: "layout", id: `${namespace}/${project.name}`, item: project.layout }, { kind: "reasons", id: "", item: project.reasons });
  return project.rules ? [...changes, rulesChange(project.name, project.rules, responses.at(-1))] : changes;
}

function deviceChanges(project, { name, driver, ...description }, report) {
  const id = `${namespace}/${name}`;
  const isHealthy = report?.ok === true;
  const readings = (isHealthy ? report.readings : report?.output) ?? {};
  const health = isHealthy ? "Healthy" : "Unhealthy";
  const reports = { on: { ...report, readAt: Date.now() } };
  for (const output of description.outputs) {
    const key = `${name}.${output}`;
    const wasOn = outputReports.get(key)?.readings?.on;
    if (wasOn !== undefined && readings[output] === !wasOn) forgetOutput(key);
    reports[output] = outputReports.get(key);
  }
  return [
    { kind: "device", id, item: { namespace, name, project, driver, health, phase: "Running" } },
    { kind: "reading", id, item: { ...description, reports, problem: isHealthy ? "" : problemOf(report), history: [[0, readings]] } },
  ];
}

function rulesChange(project, summary, status) {
  const isCurrent = String(status?.id) === summary.id;
  const rules = summary.rules.map((rule, at) => ({ ...rule, ...(isCurrent ? explained(status.rules[at] || {}, summary) : { state: "unknown" }) })).filter(({ isHidden }) => !isHidden);
  let message = "The rules are not responding.";
  if (isCurrent) {
    const missing = status.unavailable.join(", ");
    message = [missing && `no reading from ${missing}`, summary.usesClock && !status.clock && "the clock is not set"].filter(Boolean).join("; ");
  } else if (status?.rules) message = "The rules have changed. Deploy the project to update this page.";
  const { name } = summary;
  return { kind: "rules", id: `${namespace}/${name}`, item: { namespace, name, pod: name, project, node: "", message, rules } };
}

// This and `explained` match model/rule_reasons.py, which supplies the wording.
function durationText(milliseconds) {
  let left = Math.max(0, Math.round(milliseconds / 1000));
  const parts = [];
  for (const [unit, seconds] of [["d", 86400], ["h", 3600], ["m", 60], ["s", 1]]) {
    const count = Math.floor(left / seconds);
    left %= seconds;
    if (count || parts.length) parts.push(count ? count + unit : "");
  }
  return parts.slice(0, 2).join("") || "0s";
}

export function explained({ why, left_ms: sequenceMs, ...state }, { rules, endpoints, notes }) {
  if (sequenceMs !== undefined) state.secondsLeft = Math.ceil(sequenceMs / 1000);
  if (!why) return state;
  const [cause, note, leftMs, ageMs, device, other] = why;
  const fields = {
    left: durationText(leftMs),
    device: endpoints[device] ?? "its output",
    partner: endpoints[other] ?? "another output",
    rule: rules[other - 1]?.name ?? "a rule of another file",
  };
  const detail = notes[note]?.replace(/\{(\w+)\}/g, (_, field) => fields[field]);
  return { ...state, reason: [cause, detail].filter(Boolean).join("; "), firedSecondsAgo: state.fired ? Math.floor(ageMs / 1000) : null };
}

export function historyChange(project, body) {
  const start = new Uint8Array(body).indexOf(NEWLINE) + 1;
  const legend = parsed(body.slice(0, start));
  const means = Array.from(new Float32Array(body.slice(start + NUMBER_BYTES)), (mean) => (Number.isNaN(mean) ? null : mean));
  const steps = means.length / legend.series.length;
  const values = legend.series.map((_, at) => means.slice(at * steps, (at + 1) * steps));
  const item = { ...legend, namespace, name: project, project, values, lastStepAt: Date.now() - numberAt(body, start) };
  return { kind: "history", id: `${namespace}/${project}`, item };
}
