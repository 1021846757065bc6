# :5: flash_bytes 8000000 is not a supported flash size: 4MB, 8MB, 16MB, 32MB, 64MB or 128MB
name: A board
chip: esp32s3
interpreter: flash
flash_bytes: 8000000
