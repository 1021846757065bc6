// The codes of an output's reasons, and the sentences of its refusals.
#ifndef OUTPUT_WORDS_H
#define OUTPUT_WORDS_H

#include "output_decision.h"

// The including file defines the function `put` and the macro PUT_LITERAL, which append text.
static inline void put_reason(uint32_t reason) {
    switch (reason) {
    case REASON_START:
        PUT_LITERAL("start");
        break;
    case REASON_RESTORED:
        PUT_LITERAL("restored");
        break;
    case REASON_MANUAL:
        PUT_LITERAL("manual");
        break;
    case REASON_RULE:
        PUT_LITERAL("rule");
        break;
    case REASON_HELD:
        PUT_LITERAL("held");
        break;
    case REASON_LIMIT:
        PUT_LITERAL("limit");
        break;
    case REASON_BLOCKED:
        PUT_LITERAL("blocked");
        break;
    case REASON_NO_VERDICT:
        PUT_LITERAL("no_verdict");
        break;
    case REASON_WAITING:
        PUT_LITERAL("waiting");
        break;
    case REASON_INTERLOCK:
        PUT_LITERAL("interlock");
        break;
    default:
        PUT_LITERAL("no_arbiter");
    }
}

// Whether a report has the member `by`.
static inline int has_author(uint32_t reason) {
    enum { BY_RULE = 1 << REASON_RULE | 1 << REASON_HELD | 1 << REASON_BLOCKED };
    return (BY_RULE | 1 << REASON_NO_VERDICT | 1 << REASON_INTERLOCK) >> reason & 1;
}

// An output keeps one name, so a block makes it forget an earlier one.
DECISION void put_author(const OutputState *output, uint32_t reason) {
    if (output->name_reason == reason)
        put(output->name);
    else if (reason == REASON_INTERLOCK)
        PUT_LITERAL("another output");
    else
        PUT_LITERAL("a rule");
}

// The reason if a report has `set_by`, `held_by` or `blocked_by`, or else 0.
static inline uint32_t control_of(const OutputState *output) {
    const uint32_t reason = output->reason == REASON_WAITING ? output->wish.cause : output->reason;
    const int is_named = output->name_reason == reason && (reason == REASON_RULE || reason == REASON_HELD);
    return is_named || reason == REASON_BLOCKED ? reason : 0;
}

// `refusal` is a result of take_output_command or of command_part.
static inline void put_refusal(const OutputState *output, uint32_t refusal) {
    switch (refusal) {
    case REASON_BLOCKED:
        PUT_LITERAL("blocked by ");
        put_author(output, refusal);
        break;
    case REASON_NO_VERDICT:
        PUT_LITERAL("blocked until the rules ");
        put_author(output, refusal);
        PUT_LITERAL(" run; start them, or release the output with kube32-cli rules delete");
        break;
    case REASON_HELD:
        PUT_LITERAL("held by ");
        put_author(output, refusal);
        PUT_LITERAL("; give that rule an override");
        break;
    case REFUSED_AS_OUTDATED:
        PUT_LITERAL("seen is outdated");
        break;
#ifndef CONTRACT_ACTIONS
    case REASON_WAITING:
        PUT_LITERAL("another member of its interlock is not known to be off; send on without other members");
        break;
#endif
    default:
        PUT_LITERAL("for_s exceeds max-on-s");
    }
}

#endif
