// Keeps texts in the module's code, which a board runs from flash. A string literal would take linear memory.
#ifndef LITERALS_H
#define LITERALS_H

#include <stdint.h>

static uint64_t literal[7];

#define LITERAL_BYTE(text, at) ((uint64_t)(uint8_t)(text "\0\0\0\0\0\0\0")[(at) % (sizeof(text) + 7)])
#define LITERAL_PAIR(text, at) (LITERAL_BYTE(text, at) | LITERAL_BYTE(text, (at) + 1) << 8)
#define LITERAL_HALF(text, at) (LITERAL_PAIR(text, at) | LITERAL_PAIR(text, (at) + 2) << 16)
#define STORE_WORD(text, index)                                                                              \
    if (8 * (index) < sizeof(text))                                                                          \
    literal[index] = LITERAL_HALF(text, 8 * (index)) | LITERAL_HALF(text, 8 * (index) + 4) << 32

// The text, which is valid until the next FLASH.
#define FLASH(text)                                                                                          \
    __extension__({                                                                                          \
        _Static_assert(sizeof(text) <= sizeof literal, "split this text");                                   \
        STORE_WORD(text, 0);                                                                                 \
        STORE_WORD(text, 1);                                                                                 \
        STORE_WORD(text, 2);                                                                                 \
        STORE_WORD(text, 3);                                                                                 \
        STORE_WORD(text, 4);                                                                                 \
        STORE_WORD(text, 5);                                                                                 \
        STORE_WORD(text, 6);                                                                                 \
        (const char *)literal;                                                                               \
    })

#endif
