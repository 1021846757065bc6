# :5: psram_bytes -1 is not a number of bytes, or a size such as 8MB
name: A board
chip: esp32s3
interpreter: flash
psram_bytes: -1
