// Uses the wrappers that no template uses. test.yaml has the expected results.
import { Device, I2c, K32_GPIO_OUTPUT, Pin, Request, display, files, httpCall, readKey, respond, state } from "./kube32";
export { k32_alloc } from "./kube32";

function bytes(values: u8[]): Uint8Array {
  const array = new Uint8Array(values.length);
  array.set(values);
  return array;
}

function useStorageAndDevices(): i32 {
  const saved = state.load();
  const count = (saved.error ? 0 : i32.parse(saved.text)) + 1;
  let out = `${state.save(count.toString()) + count} `;
  files.write("notes", "a".repeat(5000));
  files.append("notes", "bc");
  const content = files.read("notes").text;
  files.mkdir("old");
  files.rename("notes", "old/notes");
  assert(files.hasDirectories() && files.size("old/notes") == 5002 && files.freeBytes("") > 0);
  assert(files.next("old", "").text == "notes" && files.next("old", "notes").text == "");
  files.remove("old/notes");
  files.remove("old");
  out += `${content.length} ${content.charCodeAt(5001)} ${files.read("notes").error} `;
  const lamp = new Device("lamp");
  const limit = new Device("limit");
  lamp.set(false);
  lamp.onFor(600050);
  limit.setValue(-2.5);
  out += `${<i32>lamp.read("on")} ${<i32>(10 * limit.read("value"))} ${lamp.act("{}")} `;
  out += `${<i32>(100 * Device.parse('{"device": "t", "readings": {"tag": "t", "t" : 12.75}}', "t"))} `;
  display.scaledText(3, 60, "Zürich 7°C😀ÿ", 3, display.WHITE, 0);
  respond(200, "text/plain", out);
  return 200;
}

export function k32_handle(address: usize, len: usize): i32 {
  if (Request.at(address, len).method == "POST") return useStorageAndDevices();
  const part = new I2c(0, 0x20);
  const pin = new Pin(3);
  const read = new Uint8Array(2);
  const response = httpCall("GET", "http://kubernetes.default.svc/healthz");
  let out = `${response.status} ${response.body}${httpCall("GET", "http://missing/").status} `;
  part.write(bytes([5, 42, 43]));
  part.write(bytes([5]));
  part.read(read);
  pin.open(K32_GPIO_OUTPUT);
  out += `${read[1]} ${pin.pwm(50, 100)} ${pin.write(true)} ${new Pin(4).write(true)} `;
  const key = readKey()!;
  out += `${key.code + (key.alt ? 1000 : 0) + (key.shift ? 10000 : 0)} `;
  display.text(-360, 0, ".".repeat(60) + "long line", display.WHITE, 0);
  const pixels = new Uint16Array(4);
  pixels.set<u16[]>([display.rgb(255, 0, 0), display.rgb(0, 255, 0), display.rgb(0, 0, 255), display.WHITE]);
  out += `${display.bitmap(0, 20, 3, pixels)} `;
  display.bitmap(0, 20, 2, pixels);
  new Pin(5).oneWire(bytes([0x33]), read);
  new Pin(5).capture(500, 600, 1000, pixels);
  out += `${read[0]} ${pixels[2]} `;
  respond(200, "text/plain", out);
  return 200;
}
