// Replaces the program, and keeps the state of the rules and Devices that both versions have.
#ifndef LOADING_H
#define LOADING_H

#include "rules.h"

// An unchanged rule keeps all its state. A changed one that has the same actions keeps its outputs and its
// wait, and its `for` starts again.
static void match_rules(const Program *next, uint8_t *from) {
    for (int is_exact = 1; is_exact >= 0; is_exact--)
        for (uint32_t i = 0; i < next->header.rules; i++)
            for (uint32_t old = 0; old < program.header.rules && !from[i]; old++) {
                const Rule *a = &next->rules[i], *b = &program.rules[old];
                RuleState *state = &rules[old];
                if (successor(from, MAX_RULES, old + 1) ||
                    (is_exact ? a->key != b->key : a->actions_key != b->actions_key))
                    continue;
                from[i] = old + 1;
                if (!is_exact) {
                    if (b->flags & RULE_SETS_STATE)
                        state->repeated = 0;
                    state->was_evaluated = state->edge == TIMING && a->for_ms;
                    state->armed = UINT8_MAX, state->edge = WAITING;
                }
            }
}

// A removed rule sends the "off" actions that it still owes, and has no further say.
static void retire(uint32_t index) {
    for (uint32_t device = 0; device < program.header.devices; device++)
        withdraw(device, index + 1);
    drop_sequence(index);
    disown_requests(index + 1);
    __builtin_memset(&rules[index], 0, sizeof *rules);
}

// The Devices that stay are decided after the next evaluation, so that an output does not drop in between.
NOINLINE static void carry_over(const Program *next) {
    uint8_t rule_from[MAX_RULES] = {0}, device_from[MAX_DEVICES] = {0};
    obey_foreign_offs();
    match_rules(next, rule_from);
    for (uint32_t old = 0; old < program.header.rules; old++)
        if (!successor(rule_from, MAX_RULES, old + 1))
            retire(old);
    decide();
    for (uint32_t old = 0; old < program.header.devices; old++) {
        uint32_t i = 0;
        while (i < next->header.devices &&
               !text_is(whole(device_name(old)), text_in(next, next->devices[i].name)))
            i++;
        if (i < next->header.devices)
            device_from[i] = old + 1;
        else if (decisions[old].mode <= OFF)
            apply(old);
        sent[old].command.rule = successor(rule_from, MAX_RULES, sent[old].command.rule);
        devices[old].new_presses = 0;
    }
    rearrange(rules, sizeof *rules, rule_from, MAX_RULES);
    rearrange(devices, sizeof *devices, device_from, MAX_DEVICES);
    rearrange(sent, sizeof *sent, device_from, MAX_DEVICES);
    renumber_requests(rule_from, device_from);
    settled_levels = unread_levels = 0; // the readings get new numbers
}

// Takes the program from the start of `inbox`. Returns 0, and changes nothing, if it is invalid.
NOINLINE static int load(uint32_t length) {
    Program next;
    if (!read_program(&next, inbox, length))
        return 0;
    if (next.header.id == program.header.id && program.end)
        return 1;
    if (utc_minute && !program.header.uses_clock) // those rules have rested through the minutes
        advance_clock();
    carry_over(&next);
    __builtin_memcpy(program_bytes, inbox, length);
    locate_tables(&program, program_bytes, length);
    minute = utc_minute ? local_minute(utc_minute) : 0; // the time zone may have changed
    begin_resuming(0, 0);
    put_number(FLASH("rules loaded: "), program.header.rules);
    if (program.header.uses_clock && !k32_unix_time_ms())
        put(FLASH("; those with times wait until the clock is set"));
    flush();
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
