# Why the firmware cannot translate a module (firmware/src/kubelet/code_cache.hpp).
function_memory:   "no memory left for the translated code of function {index}, which has {size} bytes"
not_stored:        "the translated code ({size} bytes) fits neither in memory nor in flash: {cause}"
flash_full:        "the largest free block of flash has {free} bytes; delete another pod"
write_paused:      "flash writes failed repeatedly; retrying after a back-off"
differs:           "read-back verification failed"
digest:            "digest: expected the module's SHA-256 as 64 hex digits"
