# :4: duplicate field 'chip' in a board file
name: A board
chip: host
chip: qemu
profile: sim
interpreter: flash
