# :4: chip is set twice
name: A board
chip: host
chip: qemu
profile: sim
interpreter: flash
