// Decodes raw DEFLATE (RFC 1951). Every import runs this, and a general library takes several calls for each
// bit.
#include <string.h>

#include "port.h"

enum {
    LONGEST_CODE = 15,
    END_OF_BLOCK = 256,
    LITERAL_CODES = 288,
    DISTANCE_CODES = 32,
    LENGTH_CODES = 19,
    INVALID = 1000,
};
enum { STORED, FIXED, DYNAMIC };

typedef struct {
    ByteSource *source;
    uint32_t bits, bit_count;
} Input;

// A table has the number of codes of each length, and then the symbols in the order of their codes.
#define TABLE(name, symbols) uint16_t name[LONGEST_CODE + 1 + (symbols)]

static inline __attribute__((always_inline)) void fill(Input *input) {
    for (; input->bit_count <= LONGEST_CODE; input->bit_count += 8) {
        input->bits |= take_byte(input->source) << input->bit_count;
    }
}

__attribute__((noinline)) static uint32_t take_bits(Input *input, uint32_t count) {
    fill(input);
    const uint32_t value = input->bits & ((1 << count) - 1);
    input->bits >>= count;
    input->bit_count -= count;
    return value;
}

__attribute__((noinline)) static uint32_t take_symbol(Input *input, const uint16_t *table) {
    fill(input);
    uint32_t bits = input->bits, rank = 0, skipped = 0;
    for (const uint16_t *count = table + 1; count <= table + LONGEST_CODE; count++) {
        rank = rank << 1 | (bits & 1); // among the codes of this length
        bits >>= 1;
        if (rank < *count) {
            input->bits = bits;
            input->bit_count -= count - table;
            return table[LONGEST_CODE + 1 + skipped + rank];
        }
        rank -= *count;
        skipped += *count;
    }
    return INVALID;
}

__attribute__((noinline)) static void build_table(uint16_t *table, const uint8_t *lengths, uint32_t symbols) {
    uint16_t next[LONGEST_CODE + 1];
    memset(table, 0, sizeof next);
    for (uint32_t symbol = 0; symbol < symbols; symbol++) {
        table[lengths[symbol]]++;
    }
    for (uint32_t length = 1, at = LONGEST_CODE + 1; length <= LONGEST_CODE; at += table[length++]) {
        next[length] = at;
    }
    for (uint32_t symbol = 0; symbol < symbols; symbol++) {
        if (lengths[symbol]) {
            table[next[lengths[symbol]]++] = symbol;
        }
    }
}

// `scratch` is a table with space for LENGTH_CODES symbols.
static bool read_lengths(Input *input, uint8_t *lengths, uint32_t total, uint16_t *scratch) {
    static const uint8_t order[] = {16, 17, 18, 0, 8, 7, 9, 6, 10, 5, 11, 4, 12, 3, 13, 2, 14, 1, 15};
    const uint32_t given = take_bits(input, 4) + 4;
    for (uint32_t i = 0; i < LENGTH_CODES; i++) {
        lengths[order[i]] = i < given ? take_bits(input, 3) : 0;
    }
    build_table(scratch, lengths, LENGTH_CODES);
    for (uint32_t at = 0, length = 0; at < total;) {
        const uint32_t symbol = take_symbol(input, scratch);
        if (symbol <= LONGEST_CODE) {
            lengths[at++] = length = symbol;
            continue;
        }
        const uint32_t repeats = symbol >= 18 ? 11 + take_bits(input, 7) : 3 + take_bits(input, symbol - 14);
        if (symbol == INVALID || at + repeats > total) {
            return false;
        }
        length = symbol == 16 ? length : 0;
        memset(lengths + at, length, repeats);
        at += repeats;
    }
    return true;
}

static bool read_tables(Input *input, uint32_t kind, uint16_t *literals, uint16_t *distances) {
    uint8_t lengths[LITERAL_CODES + DISTANCE_CODES];
    const uint32_t literal_count = kind == FIXED ? LITERAL_CODES : 257 + take_bits(input, 5);
    const uint32_t distance_count = kind == FIXED ? DISTANCE_CODES : 1 + take_bits(input, 5);
    if (kind == FIXED) {
        memset(lengths, 8, LITERAL_CODES);
        memset(lengths + 144, 9, 112);
        memset(lengths + 256, 7, 24);
        memset(lengths + LITERAL_CODES, 5, DISTANCE_CODES);
    } else if (kind != DYNAMIC || !read_lengths(input, lengths, literal_count + distance_count, distances)) {
        return false;
    }
    build_table(literals, lengths, literal_count);
    build_table(distances, lengths + literal_count, distance_count);
    return true;
}

// Lengths and distances are coded like floats: `group` codes share each number of extra bits.
static uint32_t take_amount(Input *input, uint32_t code, uint32_t group) {
    const uint32_t extra = code / group - 1;
    return code < 2 * group ? code : ((group + code % group) << extra) + take_bits(input, extra);
}

// Returns the new end of the output, or NULL.
static uint8_t *read_block(Input *input, const uint8_t *start, uint8_t *out, const uint8_t *end) {
    const uint32_t kind = take_bits(input, 3) >> 1;
    if (kind == STORED) {
        take_bits(input, input->bit_count % 8);
        uint32_t length = take_bits(input, 16);
        if ((length ^ take_bits(input, 16)) != 0xffff || out + length > end) {
            return NULL;
        }
        while (length--) {
            *out++ = take_bits(input, 8);
        }
        return out;
    }
    TABLE(literals, LITERAL_CODES);
    TABLE(distances, DISTANCE_CODES);
    if (!read_tables(input, kind, literals, distances)) {
        return NULL;
    }
    for (uint32_t symbol; out < end && (symbol = take_symbol(input, literals)) != END_OF_BLOCK;) {
        if (symbol < END_OF_BLOCK) {
            *out++ = symbol;
            continue;
        }
        uint32_t length = symbol >= 285 ? 258 : 3 + take_amount(input, symbol - 257, 4);
        const uint32_t code = take_symbol(input, distances);
        const ptrdiff_t distance = 1 + take_amount(input, code % DISTANCE_CODES, 2);
        if (symbol == INVALID || code == INVALID || distance > out - start || out + length > end) {
            return NULL;
        }
        for (; length--; out++) {
            *out = out[-distance];
        }
    }
    return out;
}

__attribute__((noinline)) bool inflate(ByteSource *source, uint8_t *start, size_t size) {
    Input input = {source, 0, 0};
    uint8_t *out = start;
    while (out && out < start + size) {
        out = read_block(&input, start, out, start + size);
    }
    return out != NULL;
}
