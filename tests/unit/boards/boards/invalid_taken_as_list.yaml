# :5: heap_taken_bytes [36836] is not a map of names to numbers of bytes
name: A board
chip: esp32s3
interpreter: flash
heap_taken_bytes: [36836]
