// Replaces the program, and keeps the state of the rules and Devices that both versions have.
#ifndef LOADING_H
#define LOADING_H

#include "rules.h"

// Set by a new program. Its first evaluation shows which held outputs no rule needs any more.
static int is_new;

static void release(uint32_t device) {
    put("its rule was removed: ");
    put(device_name(device));
    put(" off");
    turn_off(device);
    log_line();
}

NOINLINE static void carry_devices(const Program *next) {
    DeviceState carried[MAX_DEVICES] = {0};
    for (uint32_t old = 0; old < program.header.devices; old++) {
        uint32_t i = 0;
        while (i < next->header.devices &&
               !text_is(whole(device_name(old)), text_in(next, next->devices[i].name)))
            i++;
        if (i < next->header.devices)
            carried[i] = devices[old];
        else if (devices[old].is_held || devices[old].owes_off)
            release(old);
    }
    for (uint32_t i = 0; i < MAX_DEVICES; i++) {
        devices[i] = carried[i];
        devices[i].was_tried = devices[i].new_presses = 0;
        devices[i].poll_at_ms = now_ms;
    }
}

// An unchanged rule keeps all its state. A changed one that has the same actions keeps its phase and its
// wait.
NOINLINE static void carry_rules(const Program *next) {
    RuleState carried[MAX_RULES] = {0};
    uint64_t given = 0, taken = 0;
    for (int is_exact = 1; is_exact >= 0; is_exact--)
        for (uint32_t i = 0; i < next->header.rules; i++)
            for (uint32_t old = 0; old < program.header.rules && !(given >> i & 1); old++) {
                const Rule *a = &next->rules[i], *b = &program.rules[old];
                if (taken >> old & 1 || (is_exact ? a->key != b->key : a->actions_key != b->actions_key))
                    continue;
                given |= 1ull << i, taken |= 1ull << old;
                carried[i] = rules[old];
                if (!is_exact)
                    carried[i].edge = FRESH;
                if (!is_exact && carried[i].phase == FAILED) // its failsafe may have changed
                    carried[i].phase = UNSURE;
            }
    __builtin_memcpy(rules, carried, sizeof rules);
}

// Takes the program from the start of `inbox`. Returns 0, and changes nothing, if it is invalid.
static int load(uint32_t length) {
    Program next;
    if (!read_program(&next, inbox, length))
        return 0;
    if (next.header.id == program.header.id && program.end)
        return 1;
    carry_devices(&next);
    carry_rules(&next);
    __builtin_memcpy(program_bytes, inbox, length);
    locate_tables(&program, program_bytes, length);
    minute = utc_minute ? local_minute(utc_minute) : 0; // the time zone may have changed
    is_new = 1;
    put_number("rules loaded: ", program.header.rules);
    if (program.header.uses_clock && !k32_unix_time_ms())
        put("; those with times wait until the clock is set");
    log_line();
    return 1;
}

// Decodes up to `most` bytes of the mounted program into `inbox`, and returns their number.
NOINLINE static uint32_t read_file(uint32_t most) {
    char chunk[64];
    uint32_t length = 0, bits = 0, bit_count = 0;
    int32_t count, file = k32_fs_open(PROGRAM_PATH, sizeof PROGRAM_PATH - 1, K32_FS_O_RDONLY);
    if (file < 0)
        return 0;
    while (length < most && (count = k32_fs_read(file, chunk, sizeof chunk)) > 0)
        for (int32_t i = 0; i < count && length < most; i++) {
            char c = chunk[i];
            int32_t digit = c >= 'a' && c <= 'z'   ? c - 'a' + 26
                            : c >= 'A' && c <= 'Z' ? c - 'A'
                            : c >= '0' && c <= '9' ? c - '0' + 52
                            : c == '+'             ? 62
                            : c == '/'             ? 63
                                                   : -1;
            if (digit < 0) // padding or a line end
                continue;
            bits = (bits & 0xff) << 6 | digit;
            if ((bit_count += 6) >= 8)
                inbox[length++] = bits >> (bit_count -= 8);
        }
    k32_fs_close(file);
    return length;
}

#endif
