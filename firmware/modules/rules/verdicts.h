// Tells each output that these rules can block whether they do. Its driver keeps it off without that verdict.
#ifndef VERDICTS_H
#define VERDICTS_H

#include "calls.h"
#include "decisions.h"

// A verdict lasts for a minute.
enum { VERDICT_RENEWAL_MS = 20000 };

// When the releases are renewed. A block is renewed like a hold.
static uint32_t releases_due_at_ms;

// NONE stands for any output.
static int can_block(uint32_t device) {
    for (uint32_t i = 0; i < program.header.rules; i++)
        for (const Action *action = first_action(i); action; action = next_action(action))
            if (has_flag(i, RULE_HOLDS) && is_block(action) && (action->device == device || device == NONE))
                return 1;
    return 0;
}

// Returns the HTTP status or an error.
NOINLINE static int32_t send_verdict(uint32_t device, uint32_t rule, int blocks) {
    begin_action(blocks ? FLASH("block") : FLASH("release"));
    put_rule_member(rule);
    put_file_member(device);
    return end_action(device);
}

static void age_verdicts(void) {
    int has_verdicts = can_block(NONE);
    for (uint32_t device = 0; device < program.header.devices; device++)
        has_verdicts |= sent[device].has_release_failed;
    if (!has_verdicts || !is_due(releases_due_at_ms))
        return;
    releases_due_at_ms = now_ms + VERDICT_RENEWAL_MS;
    for (Sent *last = sent; last < sent + MAX_DEVICES; last++)
        last->is_released = last->has_release_failed = 0;
}

// Sends a release, if the driver has a block or needs a verdict. `is_urgent`: also if it has not responded.
NOINLINE static void release(uint32_t device, int is_urgent) {
    Observed *seen = &devices[device];
    Sent *last = &sent[device];
    last->has_blocked &= seen->has_control;
    if ((last->is_released && !last->has_blocked) || last->has_release_failed ||
        !(seen->responds || is_urgent))
        return;
    if (!last->has_blocked && !(seen->has_serial && can_block(device)))
        return;
    if (send_verdict(device, 0, 0) != 200) {
        last->has_release_failed = 1;
        releases_due_at_ms = now_ms + RETRY_MS;
        return;
    }
    seen->is_blocked &= !last->has_blocked;
    last->has_blocked = 0;
    last->is_released = 1;
}

#endif
