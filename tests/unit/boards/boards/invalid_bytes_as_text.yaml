# :5: heap_bytes '270 KB' is not a number of bytes
name: A board
chip: esp32s3
interpreter: flash
heap_bytes: 270 KB
flash_bytes: 8388608
psram_bytes: 0
