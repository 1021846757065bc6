# :9: sdkconfig {'SPIRAM': True} is not a map of ESP-IDF's options (CONFIG_...) to true, false, numbers or single lines of text
name: A board
chip: esp32s3
interpreter: flash
flash_bytes: 8388608
psram_bytes: 0
heap_bytes: 271620
network: wifi
sdkconfig: {SPIRAM: true}
