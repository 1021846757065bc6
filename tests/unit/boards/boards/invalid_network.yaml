# :8: network 'zigbee' is not one of wifi, ethernet
name: A board
chip: esp32s3
interpreter: flash
flash_bytes: 8388608
psram_bytes: 0
heap_bytes: 271620
network: zigbee
