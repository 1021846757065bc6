# :4: unknown field 'heap' in a board file; did you mean 'heap_bytes'?
name: A board
chip: host
heap: 100000
profile: sim
interpreter: flash
