# The core of an ESP32-S3 as QEMU emulates it. It counts instructions.
name: an emulated Xtensa
chip: qemu
profile: board
interpreter: iram
native_code: true
