# :4: unknown field "heap"; the fields are name, chip, profile, interpreter, flash_bytes, psram_bytes, heap_bytes, heap_taken_bytes, psram_taken_bytes, psram_mode, flash_mode, flash_in_package, network, download_mode, sdkconfig, components, hardware, extends, partitions, untested, large_instruction_cache, native_code
name: A board
chip: host
heap: 100000
profile: sim
interpreter: flash
