# M5Stack Cardputer: ESP32-S3FN8, display, keyboard and speaker, no external RAM.
name: M5Stack Cardputer
chip: esp32s3
network: wifi
download_mode: switch it off, hold G0, plug it in, let go of G0
flash_bytes: 8388608
psram_bytes: 0
# The chip's own RAM that is free when the firmware begins, and what others than the core and its pods take of it.
# Calculated from the link map as 335,000, not measured on a chip; 20,000 are left as a margin.
heap_bytes: 315000
heap_taken_bytes:
  wifi: 37000         # driver and TCP/IP
  wifi_buffers: 19200 # 12 received frames of 1,600 bytes
  task_stacks: 36896
# Where the interpreter's loop lies: in flash, or in iram, which is quicker and is heap otherwise.
interpreter: flash
