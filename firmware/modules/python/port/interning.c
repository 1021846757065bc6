// Replaces the search for an interned string, which runs for every new string.
#include <string.h>

#include "port.h"

typedef uint64_t __attribute__((aligned(2), may_alias)) FourHashes;
_Static_assert(sizeof(qstr_hash_t) == 2, "a word holds four hashes");

enum { FILTER_BYTES = 383, RECENT_NAMES = 47 };

// The filter has a bit set for the hash of each of the first `count` strings, and so rejects most other
// strings.
static struct {
    size_t count;
    uint16_t recent[RECENT_NAMES];
    uint8_t filter[FILTER_BYTES];
} known;

void forget_interned(void) {
    memset(&known, 0, sizeof known);
}

// The position of the first string of a sorted pool that starts with this character or a later one.
static size_t first_with(const qstr_pool_t *pool, unsigned character) {
    size_t low = 0, high = pool->len;
    while (low < high) {
        const size_t middle = (low + high) / 2;
        if ((uint8_t)pool->qstrs[middle][0] < character) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

// Compares four hashes at a time. Other data follows a pool's hashes, so reading past their end is harmless.
static qstr search(const char *text, size_t length, size_t hash) {
    const uint64_t ones = 0x0001000100010001, wanted = hash * ones;
    for (const qstr_pool_t *pool = MP_STATE_VM(last_pool); pool; pool = pool->prev) {
        const qstr_hash_t *at = pool->hashes, *end = at + pool->len;
        if (pool->is_sorted) {
            end = at + first_with(pool, (uint8_t)text[0] + 1);
            at += first_with(pool, (uint8_t)text[0]);
        }
        for (; at < end; at += 4) {
            const uint64_t difference = *(const FourHashes *)at ^ wanted;
            if (!((difference - ones) & ~difference & ones << 15)) { // no part of it is zero
                continue;
            }
#pragma nounroll
            for (size_t i = at - pool->hashes, last = MIN(i + 4, pool->len); i < last; i++) {
                if (pool->hashes[i] == hash && pool->lengths[i] == length &&
                    !memcmp(pool->qstrs[i], text, length)) {
                    return pool->total_prev_len + i;
                }
            }
        }
    }
    return MP_QSTRnull;
}

qstr qstr_find_strn(const char *text, size_t length) {
    if (length == 0 || length > UINT8_MAX) {
        return length ? MP_QSTRnull : MP_QSTR_;
    }
    for (const size_t total = QSTR_TOTAL(); known.count < total; known.count++) {
        const size_t added = qstr_hash(known.count);
        known.filter[added / 8 % FILTER_BYTES] |= 1 << added % 8;
    }
    const size_t hash = qstr_compute_hash((const byte *)text, length);
    if (!(known.filter[hash / 8 % FILTER_BYTES] >> hash % 8 & 1)) {
        return MP_QSTRnull;
    }
    uint16_t *recent = &known.recent[hash % RECENT_NAMES];
    size_t recent_length;
    const byte *recent_text = qstr_data(*recent, &recent_length);
    if (recent_length == length && !memcmp(recent_text, text, length)) {
        return *recent;
    }
    const qstr found = search(text, length, hash);
    if (found) {
        *recent = found;
    }
    return found;
}

// Most lookups are of built-in names, whose pools are the last in the chain.
mp_uint_t qstr_hash(qstr name) {
    extern const qstr_pool_t mp_qstr_const_pool;
    const qstr_pool_t *pool = name < MP_QSTRnumber_of ? &mp_qstr_const_pool : MP_STATE_VM(last_pool);
    while (name < pool->total_prev_len) {
        pool = pool->prev;
    }
    return pool->hashes[name - pool->total_prev_len];
}
