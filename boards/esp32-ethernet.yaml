# The first ESP32 as QEMU emulates it, with two cores, 4 MB of PSRAM and a network card: the chip's firmware without a chip.
name: an emulated ESP32 with Ethernet
chip: esp32
network: ethernet
components: [control-plane, mqtt]
flash_bytes: 8388608
flash_mode: dio       # the only mode that QEMU supports
psram_bytes: 4194304
psram_taken_bytes:
  tls: 55000          # one handshake and four idle sessions
  stacks_and_buffers: 140000
# As the firmware reports it when it boots in QEMU.
heap_bytes: 289383
heap_taken_bytes:
  settings_and_files: 5900
  network: 47100      # with 16 receive buffers
  task_stacks: 19712  # node and console
  margin: 8192
interpreter: flash
