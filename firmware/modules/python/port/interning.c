// Replaces the search for an interned string, which runs for every new string.
#include <string.h>

#include "port.h"

typedef uint64_t __attribute__((aligned(2), may_alias)) FourHashes;
_Static_assert(sizeof(qstr_hash_t) == 2, "a word holds four hashes");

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

// Compares four hashes at a time. A pool's lengths follow its hashes, so reading past their end is harmless.
qstr qstr_find_strn(const char *text, size_t length) {
    if (length == 0 || length > UINT8_MAX) {
        return length ? MP_QSTRnull : MP_QSTR_;
    }
    const size_t hash = qstr_compute_hash((const byte *)text, length);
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

// Most lookups are of built-in names, whose pools are the last in the chain.
mp_uint_t qstr_hash(qstr name) {
    extern const qstr_pool_t mp_qstr_const_pool;
    const qstr_pool_t *pool = name < MP_QSTRnumber_of ? &mp_qstr_const_pool : MP_STATE_VM(last_pool);
    while (name < pool->total_prev_len) {
        pool = pool->prev;
    }
    return pool->hashes[name - pool->total_prev_len];
}
