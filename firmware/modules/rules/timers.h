// A driver reports which rule has started its time limit. After an edit or a restart of the pod, that tells a
// sequence which outputs it can still turn off.
#ifndef TIMERS_H
#define TIMERS_H

#include "sequences.h"

// A driver may cut a name to this length.
enum { SHORTEST_CUT_BYTES = 39 };
enum { NAME_DIFFERS, NAME_FITS, NAME_EQUALS };

// Compares a rule's name with one in a report, where a question mark may stand for any character beyond
// ASCII.
NOINLINE static int compare_name(uint32_t index, Text reported) {
    const uint32_t start = line_length;
    put_rule_for_driver(index + 1);
    const uint8_t *const first = (const uint8_t *)line + start;
    const uint8_t *const end = (const uint8_t *)line + line_length;
    line_length = start;
    const uint8_t *at = first;
    int result = NAME_EQUALS;
    for (uint32_t i = 0; i < reported.length; i++) {
        if (at == end)
            return NAME_DIFFERS;
        const uint8_t own = *at++;
        if (own == (uint8_t)reported.at[i])
            continue;
        if (own < 0x80 || reported.at[i] != '?')
            return NAME_DIFFERS;
        result = NAME_FITS;
        while (at < end && (*at & 0xC0) == 0x80)
            at++;
    }
    if (at == end)
        return result;
    return at - first >= SHORTEST_CUT_BYTES ? NAME_FITS : NAME_DIFFERS;
}

static int acts_on(uint32_t index, uint32_t device) {
    const Action *action = first_action(index);
    while (action && action->device != device)
        action = next_action(action);
    return action != 0;
}

// Gives a running time limit to the sequence whose name the driver reports as a JSON string.
NOINLINE static void recover_timer(uint32_t device, Text name, uint32_t left_ms) {
    if (!unwrap(&name, '"', '"'))
        return;
    for (uint32_t index = 0; index < program.header.rules; index++) {
        const int likeness = is_sequence(index) ? compare_name(index, name) : NAME_DIFFERS;
        if (likeness == NAME_EQUALS || (likeness == NAME_FITS && acts_on(index, device))) {
            adopt_timer(index, device, left_ms);
            return;
        }
    }
}

#endif
