# Any ESP32-S3 board with 8 MB of flash or more. It declares no part, so only a pod drives a pin.
extends: cardputer    # for its heap figures
name: any ESP32-S3 board
untested: true
download_mode: unplug it, hold BOOT, plug it in, release BOOT
flash_in_package: false
heap_bytes: 340076    # less than a Cardputer's, because its image has the PSRAM driver
hardware:
  pins:
    # GPIO 33 to 37 are left out, because a module with octal flash or PSRAM uses them.
    free: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 21, 38, 39, 40, 41, 42, 45, 46, 47, 48]
    input: [0]        # the BOOT button
  i2c: {0: {}, 1: {}}
  uart: {1: {}, 2: {}}
