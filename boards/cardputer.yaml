# M5Stack Cardputer: ESP32-S3FN8, display, keyboard and speaker, no external RAM.
name: M5Stack Cardputer
chip: esp32s3
network: wifi
download_mode: switch it off, hold G0, plug it in, let go of G0
flash_bytes: 8388608
flash_in_package: true
psram_bytes: 0
# Free internal SRAM at boot, and how much of it is used outside the core and its pods.
# From the boot log of an emulated ESP32-S3, adjusted by this image's link map (GCC 13).
heap_bytes: 347700
heap_taken_bytes:
  margin: 8192        # for silicon and other compilers
  log_and_events: 3088  # the log buffer, and the event task's additional stack
  wifi: 25596         # driver and TCP/IP, with their tasks
  wifi_buffers: 19200 # 12 received frames of 1,600 bytes, which only a busy link takes
  task_stacks: 19712  # node and console; the model counts the others with their drivers
# Location of the interpreter's loop: flash, or iram, which is faster but uses heap.
interpreter: flash
hardware:
  console: [usb]      # the pins of UART0 drive the speaker and the infrared LED
  pins: {free: [1, 2], input: [0]}   # the Grove port, and the G0 button
  i2c: {0: {sda: 2, scl: 1}}
  uart: {1: {tx: 2, rx: 1}}
  led: {chip: ws2812, pin: 21}
  display: {chip: st7789, spi: 2, mosi: 35, sclk: 36, cs: 37, dc: 34, reset: 33, backlight: 38, size: [240, 135], offset: [40, 53]}
  keyboard: {chip: matrix, select: [8, 9, 11], rows: [13, 15, 3, 4, 5, 6, 7]}
  speaker: {chip: ns4168, bclk: 41, data: 42, ws: 43}
  sd: {spi: 3, mosi: 14, miso: 39, sclk: 40, cs: 12}
  infrared: {pin: 44}
  battery: {pin: 10, factor: 2}
  variants:
    cardputer-adv:
      detect: [8, 9]  # the pull-ups of its internal I2C bus
      # GPIO 5 selects a LoRa cap, which shares the card's bus.
      pins: {free: [1, 2, 3, 4, 5, 6, 13, 15], input: [0], pulled_up: [5]}
      internal_i2c: {sda: 8, scl: 9}
      keyboard: {chip: tca8418, interrupt: 11}
      speaker: {chip: es8311, bclk: 41, data: 42, ws: 43}
