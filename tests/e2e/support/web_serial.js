// A stand-in for Web Serial: navigator.serial with one USB bridge, whose bytes and control lines go over a WebSocket.
(() => {
  // esptool-js measures its timeouts with Date.now(). They suit a chip, but the emulated one competes for the CPU.
  const SLOWDOWN = 50;
  const startedMs = Date.now();
  Date.now = () => startedMs + Math.floor(performance.now() / SLOWDOWN);

  const socket = new WebSocket(`ws://${location.host}/serial`);
  socket.binaryType = "arraybuffer";
  const connected = new Promise((resolve) => (socket.onopen = resolve));
  let incoming = null;
  socket.onmessage = ({ data }) => incoming?.enqueue(new Uint8Array(data));

  class Port extends EventTarget {
    #isOpen = false;
    #readable = null;
    #writable = null;

    getInfo() {
      return { usbVendorId: 0x10c4, usbProductId: 0xea60 };
    }

    async open() {
      if (this.#isOpen) throw new DOMException("The port is already open.", "InvalidStateError");
      await connected;
      this.#isOpen = true;
    }

    async close() {
      if (this.#readable?.locked || this.#writable?.locked) throw new TypeError("A stream is locked.");
      this.#isOpen = false;
      this.#readable = this.#writable = incoming = null;
    }

    // As in a browser, a cancelled stream is replaced at the next access.
    get readable() {
      if (!this.#isOpen) return null;
      return (this.#readable ??= new ReadableStream({
        start: (controller) => (incoming = controller),
        cancel: () => (this.#readable = incoming = null),
      }));
    }

    get writable() {
      if (!this.#isOpen) return null;
      return (this.#writable ??= new WritableStream({
        write: (bytes) => socket.send(bytes),
        close: () => (this.#writable = null),
      }));
    }

    async setSignals(signals) {
      socket.send(JSON.stringify(signals));
    }
  }

  const port = new Port();
  Object.defineProperty(navigator, "serial", { value: { requestPort: async () => port } });
})();
