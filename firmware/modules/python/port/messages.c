// Reads an error message from a passive data segment: see kube32/python/builder/_messages.py.
#include "port.h"

enum { HIGH_BIT = 0x80 };

// The build replaces this body with memory.init.
__attribute__((noinline, export_name("py_read_messages"))) void read_messages(void *out, uint32_t at,
                                                                              uint32_t size) {
    __asm__ volatile("" : : "r"(out), "r"(at), "r"(size) : "memory");
}

void mp_decompress_rom_string(byte *out, const mp_rom_error_text_t message) {
    const byte *marker = (const byte *)message;
    uint32_t at = marker[1] % HIGH_BIT * HIGH_BIT + marker[2] % HIGH_BIT;
    for (read_messages(out, at, 1); *out; read_messages(out, ++at, 1)) {
        if (*out < HIGH_BIT) {
            out++;
            continue;
        }
        char word[MESSAGE_SLOT_BYTES + 1] = {0};
        read_messages(word, *out % HIGH_BIT * MESSAGE_SLOT_BYTES, MESSAGE_SLOT_BYTES);
        for (const char *letter = word; *letter; letter++) {
            *out++ = *letter;
        }
    }
}
