import "./esp-web-tools/install-button.js";

// For a board that reports the same firmware and version over Improv, ESP Web Tools offers only "Erase User Data".
// Treating every board as new always offers an installation, and always asks whether to erase.
for (const button of document.querySelectorAll("esp-web-install-button")) {
  button.overrides = { checkSameFirmware: () => false };
}

const TABLE_AT = 0x8000;
const TABLE_BYTES = 0xc00;
const ENTRY_BYTES = 32;
const ENTRY_MARK = 0x50aa;
// The type and subtype of a journal, of modules, and of FAT, SPIFFS and LittleFS, as in device/stored_data.py.
const STORES = ["1,64", "1,65", "1,129", "1,130", "1,131"];

// The partitions of a binary table that can hold objects or files.
function storesOf(table) {
  const stores = [];
  for (let at = 0; at + ENTRY_BYTES <= table.length; at += ENTRY_BYTES) {
    const entry = table.slice(at, at + ENTRY_BYTES);
    if (new DataView(entry.buffer).getUint16(0, true) !== ENTRY_MARK) {
      break;
    }
    const name = new TextDecoder().decode(entry.slice(12, 28)).replaceAll("\0", "");
    if (STORES.includes(entry.slice(2, 4).join()) || name === "storage") {
      stores.push({ name, place: entry.slice(2, 12).join() });
    }
  }
  return stores;
}

// A board that has just been erased has no table, so it passes.
async function refuseLoss(loader, parts) {
  const kept = storesOf(parts.find((part) => part.address === TABLE_AT).data).map((store) => store.place);
  const present = storesOf(await loader.readFlash(TABLE_AT, TABLE_BYTES));
  const lost = present.filter((store) => !kept.includes(store.place)).map((store) => store.name);
  if (lost.length > 0) {
    throw new Error(
      `This image has another partition table, so the board would lose any objects and files in: ${lost.join(", ")}. ` +
        'Save what you need, and install again with "Erase device". Nothing was written.',
    );
  }
}

// ESP Web Tools has no hook before it writes, but it publishes each loader here, and shows the errors of its writes.
Object.defineProperty(window, "esploader", {
  set(loader) {
    const write = loader.writeFlash.bind(loader);
    loader.writeFlash = async (options) => {
      await refuseLoss(loader, options.fileArray);
      return write(options);
    };
  },
});
