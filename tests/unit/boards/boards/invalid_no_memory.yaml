# : missing required fields: flash_bytes, heap_bytes, network
name: A board
chip: esp32s3
psram_bytes: 0
interpreter: flash
