# :2: a board file must be a mapping with the fields name, chip, profile, interpreter, flash_bytes, psram_bytes, heap_bytes, heap_taken_bytes, psram_taken_bytes, psram_mode, flash_mode, flash_in_package, network, download_mode, sdkconfig, components, hardware, extends, partitions, untested, large_instruction_cache, native_code
- name: A board
