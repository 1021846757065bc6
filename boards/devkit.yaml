# ESP32-S3-DevKitC-1 with 2 MB of quad PSRAM.
name: ESP32-S3-DevKitC-1
chip: esp32s3
network: wifi
download_mode: hold BOOT, press and release RST, let go of BOOT
components: [control-plane, mqtt]
flash_bytes: 8388608
psram_bytes: 2097152
psram_taken_bytes:
  tls: 55000          # one handshake and four idle sessions
  stacks_and_buffers: 140000
# From the boot log of an emulated ESP32-S3, adjusted by this image's link map (GCC 13), with the default caches.
heap_bytes: 339196
heap_taken_bytes:
  margin: 8192        # for silicon and other compilers
  log_and_events: 3088  # the log buffer, and the event task's additional stack
  wifi: 25596
  wifi_buffers: 51200 # 32 received frames of 1,600 bytes
  task_stacks: 31792  # those that must be internal
# In flash: this image also boots on boards without PSRAM, where iram would take heap that pods need.
interpreter: flash
# Without PSRAM, its 16 KiB fit in what wifi_buffers and task_stacks then leave unused.
large_instruction_cache: true
hardware:
  pins:
    free: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 21, 35, 36, 37, 39, 40, 41, 42, 45, 46, 47, 48]
    input: [0]        # the BOOT button, low while pressed
  i2c: {0: {sda: 8, scl: 9}, 1: {}}
  uart: {1: {tx: 17, rx: 18}, 2: {}}
  led: {chip: ws2812, pin: 38}   # revision 1.1
  variants:
    devkit-rev1-0:    # revision 1.0, which cannot be detected: K32_CMD:BOARD selects it
      pins:
        free: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 21, 35, 36, 37, 38, 39, 40, 41, 42, 45, 46, 47]
        input: [0]
      led: {chip: ws2812, pin: 48}
