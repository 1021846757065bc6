// Who decides an output: a rule that has set it, holds it or blocks it, or else the last command from
// outside. docs/internals/rules.md describes the commands.
#ifndef CONTROL_H
#define CONTROL_H

#include "driver.h"

enum { BY_NO_RULE, BY_COMMAND, BY_HOLD, BY_BLOCK };
// A hold or a block that is not renewed ends after CONTROL_MS.
enum { CONTROL_MS = 60000, NAME_BYTES = 40, NAME_AT = sizeof "blocked by " - 1 };

static uint8_t control;
// On the pod's clock. `manual_at_ms` is 0 unless the level comes from a command that named no rule.
static uint64_t control_until_ms, manual_at_ms;
// It ends with the name of the rule, whichever control that has.
static char block_refusal[NAME_AT + NAME_BYTES + 1] = "blocked by ";

// `name` is a JSON string. Reports repeat it, so only ASCII and two-byte letters are kept.
NOINLINE static void set_control(uint32_t kind, Text name) {
    const uint8_t *at = (const uint8_t *)name.at + 1, *const end = at + name.length - 2;
    char *into = block_refusal + NAME_AT;
    while (at < end && into < block_refusal + NAME_AT + NAME_BYTES) {
        const uint32_t byte = *at++;
        if (byte - 0xC3 < 0x1D && at < end && (*at & 0xC0) == 0x80) {
            if (into == block_refusal + NAME_AT + NAME_BYTES - 1)
                break;
            *into++ = (char)byte, *into++ = (char)*at++;
        } else if ((byte & 0xC0) != 0x80) {
            *into++ = byte < ' ' || byte > '~' || byte == '"' || byte == '\\' ? '?' : (char)byte;
        }
    }
    *into = 0;
    control = kind;
    control_until_ms = k32_time_ms() + CONTROL_MS;
}

static void put_control(void) {
    put_number(",\"manual_at\":", manual_at_ms);
    if (!control)
        return;
    put(control == BY_BLOCK ? ",\"blocked" : control == BY_HOLD ? ",\"held" : ",\"set");
    put("_by\":\"");
    put(block_refusal + NAME_AT);
    put("\"");
}

#endif
