// Fetches and parses a forecast a thousand times, as a weather display does in a day.
import { display, httpCall, log } from "./kube32";

let fetches = 0;
let hours: f64[] = [];

export function k32_tick(uptimeMs: u32): i32 {
  if (fetches == 1000) return 0;
  const response = httpCall("GET", `https://weather.example/forecast?n=${fetches}`, "", "", 8192);
  assert(response.status == 200, `status ${response.status}`);
  const json = response.body;
  const at = json.indexOf("[", json.indexOf('"temperature"')) + 1;
  hours = json.slice(at, json.indexOf("]", at)).split(",").map<f64>((text: string) => parseFloat(text));
  if (++fetches < 1000) return 1;
  display.scaledText(4, 4, `${hours[hours.length - 1]} °C`, 4, display.WHITE, display.BLACK);
  log(`fetched ${fetches} times`);
  return 0;
}
