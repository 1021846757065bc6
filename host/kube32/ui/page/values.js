// The words for a reading's name, unit and value.

const UNITS = new Map([["C", "°C"], ["ohm", "Ω"], ...["bool", "count", "uid", "adc", "text", "str", "string"].map((unit) => [unit, ""])]);
// The decimals that common sensors can resolve.
const DECIMALS = new Map(Object.entries({ "°C": 1, "°F": 1, "%": 0, "%RH": 0, lx: 0, ppm: 0, hPa: 1, g: 1, W: 1, V: 2, A: 2, kWh: 2, L: 1, "m³": 3, "°": 5 }));
const COORDINATE = /^(lat|lon|latitude|longitude)(_|$)/;
export const STATES = new Map([["on", ["off", "on"]], ["open", ["closed", "open"]], ["detected", ["clear", "detected"]]]);

export const unitOf = (described) => UNITS.get(described) ?? String(described ?? "");

// A name such as temperature_c ends with its unit.
export const labelOf = (name, described) => (unitOf(described) ? name.replace(/(_per)?_[^_]+$/, "") : name).replaceAll("_", " ");

// The whole part is never rounded. A small number keeps two significant digits, and one of an unknown unit four.
function numberText(name, value, unit, declared) {
  if (declared >= 0 && declared <= 20) return value.toFixed(declared);
  const usual = COORDINATE.test(name) ? DECIMALS.get("°") : DECIMALS.get(unit);
  const wholeDigits = value ? Math.floor(Math.log10(Math.abs(value))) + 1 : 1;
  const significant = usual === undefined ? 4 : 2;
  return String(Number(value.toFixed(Math.min(9, Math.max(usual ?? 0, significant - wholeDigits)))));
}

// `decimals` are those that the driver declares, if it does.
export function textOf(name, value, described, decimals) {
  if (typeof value === "boolean") return (STATES.get(name) ?? ["no", "yes"])[Number(value)];
  const unit = unitOf(described);
  if (typeof value === "number") return `${numberText(name, value, unit, decimals)} ${unit}`.trim();
  if (typeof value === "string") return `${value} ${unit}`.trim();
  return JSON.stringify(value ?? undefined) ?? "none";
}

// As in 0:42 and 1:05:00.
export function countdownText(milliseconds) {
  const seconds = Math.ceil(milliseconds / 1000);
  const [hours, minutes] = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60];
  const padded = (number) => String(number).padStart(2, "0");
  return `${hours ? `${hours}:${padded(minutes)}` : minutes}:${padded(seconds % 60)}`;
}
