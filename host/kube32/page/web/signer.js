// HMAC-SHA-256 from the WebAssembly module that the page embeds, because plain HTTP has no crypto.subtle.

const MAC_CHARS = 64;
let signer;

// `key` is a text, and `parts` are the texts and arrays of the message. Returns hexadecimal digits.
export async function hmac(key, ...parts) {
  signer ??= WebAssembly.instantiate(Uint8Array.from(atob(document.documentElement.dataset.signer), (byte) => byte.charCodeAt(0)));
  const { exports } = (await signer).instance;
  const keyBytes = new Blob([key]).size;
  const input = new Uint8Array(await new Blob([key, ...parts]).arrayBuffer());
  const memory = new Uint8Array(exports.memory.buffer, exports.__heap_base.value);
  memory.set(input);
  exports.sign(keyBytes, input.length - keyBytes);
  return new TextDecoder().decode(memory.subarray(0, MAC_CHARS));
}
