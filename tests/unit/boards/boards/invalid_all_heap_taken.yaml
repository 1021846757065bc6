# : total heap_taken_bytes must be less than heap_bytes 60000
name: A board
chip: esp32s3
network: wifi
interpreter: flash
flash_bytes: 4194304
psram_bytes: 0
heap_bytes: 60000
heap_taken_bytes: {wifi: 36836, task_stacks: 32800}
