# : remove the field profile: a board with this chip detects PSRAM when it boots
name: A board
chip: esp32s3
profile: board
network: wifi
interpreter: flash
flash_bytes: 8388608
psram_bytes: 0
heap_bytes: 271620
