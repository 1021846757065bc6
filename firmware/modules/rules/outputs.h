// Sends each output the difference between its decision and its last command. No other code switches an
// output.
#ifndef OUTPUTS_H
#define OUTPUTS_H

#include "verdicts.h"

enum { BRIDGE_MS = 2000, LONGEST_LIMIT_MS = 7 * 86400000 };
// A driver's responses to an "on": it waits for its interlock, or another command has come since its report.
enum { STATUS_WAITING = 202, STATUS_OUTDATED = 409 };

// The speed goes to the driver's own action, which need not know the members of a rule's command. Returns
// whether "on" may follow. A user's own driver may respond with 503 if only its sensors fail.
NOINLINE static int send_speed(uint32_t device, uint32_t percent, int32_t *status) {
    put_number(FLASH("{\"action\":\"set\",\"speed_pct\":"), percent);
    *status = end_action(device);
    return *status == 200 || *status == 503;
}

// After a confirmed command. The level of a named output is a reading of its Device, which has another entry.
NOINLINE static void await_levels(uint32_t device, int is_on) {
    const uint32_t levels = levels_of(device);
    unread_levels = is_on ? unread_levels | levels : unread_levels & ~levels;
    for (uint32_t i = 0; i < program.header.readings; i++)
        if (levels >> i & 1 && (values[i] != 0) != is_on)
            devices[program.readings[i].device].poll_at_ms = now_ms;
}

// The seconds of a command's fade as text, or 0 if it has none or the driver cannot fade.
static const char *fade_of(uint32_t device, Command command) {
    const Action *action = action_of(command);
    return action && action->kind & ACTION_FADES && devices[device].can_fade ? text(action->text + 1) : 0;
}

// Sets the level. Returns the HTTP status or an error. A driver without `has_control` gets only its "set". An
// "off" has its limit only with a fade.
NOINLINE static int32_t send(uint32_t device, uint32_t mode, Command command, uint32_t limit_ms) {
    Observed *seen = &devices[device];
    const uint32_t is_on = is_on_mode(mode);
    const uint32_t keeper = is_on && seen->has_control ? decisions[device].keeper : 0;
    const int is_manual =
        command.rule && command.rule == requests[device].manual_rule && !keeper && !sent[device].is_firm;
    const int is_named_manual = is_manual && is_on && limit_ms && seen->has_serial;
    const int is_explicit = !is_on && requests[device].is_explicit;
    const uint32_t brightness = is_on && !(percent_of(command) & ON_SETS_SPEED) ? percent_of(command) : 0;
    const char *const fade_s = fade_of(device, command);
    begin_action(keeper ? FLASH("hold") : is_named_manual ? FLASH("set_manually") : FLASH("set"));
    put(is_on ? FLASH(",\"on\":true") : FLASH(",\"on\":false"));
    if (brightness)
        put_number(FLASH(",\"brightness_pct\":"), brightness);
    if (fade_s) {
        put(FLASH(",\"over_s\":"));
        put(fade_s);
    }
    if (limit_ms && (is_on || fade_s))
        put_thousandths(FLASH(",\"for_s\":"), limit_ms);
    if (seen->has_control && (!is_manual || is_named_manual))
        put_rule_member(keeper ? keeper : command.rule);
    if (is_on || is_explicit)
        put_serial(device);
    const int32_t status = end_action(device);
    if (status != 200 && status != STATUS_WAITING)
        return status;
    sent[device].is_firm = keeper != 0;
    seen->needs_grant = status == STATUS_WAITING;
    seen->is_granted = 0;
    seen->serial += (is_manual || is_explicit) + seen->needs_grant;
    seen->is_manual = is_manual || (seen->is_manual && !is_on && !seen->is_on);
    seen->is_fading_out = fade_s && !is_on && (seen->is_on || seen->is_fading_out);
    seen->is_on = is_on;
    seen->resumes = 0;
    await_levels(device, is_on);
    seen->has_own_stamp |= is_manual;
    if (is_manual)
        seen->manual_at_ms = now_ms;
    if (brightness)
        seen->brightness = brightness;
    return 200;
}

// Returns the HTTP status or an error. The driver keeps an "on" without a time limit, to return to it.
static int32_t block(uint32_t device, uint32_t rule, uint32_t mode_before) {
    Observed *seen = &devices[device];
    if (!seen->has_control)
        return send(device, OFF, (Command){rule, 0}, 0);
    sent[device].has_blocked = 1;
    const int32_t status = send_verdict(device, rule, 1);
    if (status == 200) {
        seen->resumes |= seen->has_serial && seen->is_on && (mode_before == LEAVE || mode_before == PLAIN);
        seen->is_manual &= !seen->is_on;
        seen->is_on = seen->is_fading_out = seen->needs_grant = sent[device].is_firm = 0;
        await_levels(device, 0);
    }
    return status;
}

// Returns a Device of the interlocks that has not confirmed that it is off, or NONE. Those that seem to be
// off get the command too, because they may have been turned on since they were read.
NOINLINE static uint32_t clear_interlocks(uint32_t device, int32_t *status) {
    for (uint32_t other = 0; other < program.header.devices; other++) {
        if (!are_interlocked(device, other))
            continue;
        const int is_reachable = devices[other].is_available || devices[other].has_level;
        *status = is_reachable ? send(other, OFF, (Command){NONE, 0}, 0) : K32_ERR_NODEV;
        if (*status != 200)
            return other;
    }
    return NONE;
}

// Lets an output that waits for its interlocks turn on, once their other members have confirmed that they are
// off.
NOINLINE static void grant(uint32_t device) {
    int32_t status;
    devices[device].needs_grant = 0;
    if (clear_interlocks(device, &status) != NONE)
        return;
    begin_action(FLASH("grant"));
    put_rule_member(NONE);
    put_file_member(device);
    put_serial(device);
    devices[device].is_granted = end_action(device) == 200;
}

static int is_renewed(uint32_t mode) {
    return mode == HOLD || mode == BLOCK || mode & BRIDGED;
}

// Starts the log line for the last command.
static void put_command(uint32_t device, int is_dimmed) {
    const Sent *last = &sent[device];
    put_rule(last->command.rule);
    put_device(": ", device);
    if (is_dimmed) {
        put_number(" ", percent_of(last->command));
        put("%");
    } else if (is_on_mode(last->mode)) {
        put(requests[device].logged ? " on" : FLASH(" on again"));
    } else {
        put(" off");
    }
    if (last->mode == INTERLOCK)
        put_device(FLASH(", because of "), decisions[device].winner);
}

// Sends the command that `apply` has stored, and logs a change unless its rule has. A hold gets a time limit,
// so that it ends if the rules stop. A failed "on" is repeated only for a hold: any other could come too
// late. If the previous command had such a limit, that must not cut a fade to off short.
static void transmit(uint32_t device, int is_fresh, uint32_t mode_before) {
    Sent *last = &sent[device];
    const uint32_t mode = last->mode, is_on = is_on_mode(mode);
    const uint32_t was_on = devices[device].is_on, old_brightness = devices[device].brightness;
    const uint32_t left_ms = decisions[device].until_ms - now_ms;
    const uint32_t lease_ms = is_on && is_renewed(mode) ? program.devices[device].lease_s * 1000 : 0;
    const uint32_t limit_ms = !is_on          ? is_renewed(mode_before) * LONGEST_LIMIT_MS
                              : mode == TIMED ? left_ms
                              : mode & BRIDGED && left_ms + BRIDGE_MS < lease_ms ? left_ms + BRIDGE_MS
                                                                                 : lease_ms;
    int32_t status = 0;
    uint32_t culprit = is_on && (is_fresh || !was_on) ? clear_interlocks(device, &status) : NONE;
    if (culprit == NONE) {
        culprit = device;
        const uint32_t percent = percent_of(last->command);
        const uint32_t speed = percent & ON_SETS_SPEED ? percent - ON_SETS_SPEED : 0;
        if (mode == BLOCK)
            status = block(device, last->command.rule, mode_before);
        else if (!speed || !is_on || send_speed(device, speed, &status))
            status = send(device, mode, last->command, limit_ms);
    }
    last->was_outdated = status == STATUS_OUTDATED;
    const int is_new_failure = status != 200 && (is_fresh || !(last->has_failed || last->was_outdated));
    last->is_pending = last->has_failed = status != 200;
    last->renew_at_ms = now_ms + (last->was_outdated ? 0
                                  : last->is_pending ? (is_on ? POLL_MS : RETRY_MS)
                                  : mode == TIMED    ? left_ms
                                  : lease_ms         ? lease_ms / 3
                                                     : VERDICT_RENEWAL_MS);
    const int is_dimmed = was_on && devices[device].brightness != old_brightness;
    const int is_logged = requests[device].logged & (is_on ? LOGGED_ON : LOGGED_OFF) && mode != INTERLOCK;
    if (is_new_failure || (!is_logged && (is_dimmed || devices[device].is_on != was_on))) {
        put_command(device, is_dimmed);
        put_failure(culprit, status);
        flush();
    }
    if (last->is_pending && is_on)
        give_up(device, last->command.rule);
}

// How a decision is carried out.
static uint32_t mode_to_send(uint32_t device) {
    const Decision *decision = &decisions[device];
    if (decision->mode == BLOCK && !decision->command.rule)
        return LEAVE;
    if (decision->mode == OFF && is_ended_by_driver(device))
        return LEAVE;
    return decision->mode == TIMED && decision->on_count > 1 ? TIMED | BRIDGED : decision->mode;
}

static void log_refusal(uint32_t device) {
    const Decision *decision = &decisions[device];
    if (!requests[device].logged || decision->mode < INTERLOCK || !decision->on_count ||
        devices[device].is_on)
        return;
    put_device("", device);
    put(FLASH(" stays off: "));
    if (decision->command.rule)
        put_rule(decision->command.rule);
    else
        put(FLASH("it is blocked"));
    flush();
}

// Sends an output's decision if it is new or due for renewal. "Off" also goes to a driver that cannot tell
// its level.
NOINLINE static void apply(uint32_t device) {
    const Observed *seen = &devices[device];
    Sent *last = &sent[device];
    const Command command = decisions[device].command;
    const uint32_t before = last->mode, mode = mode_to_send(device), is_new = requests[device].is_new;
    const int is_fresh =
        is_new || mode != before || command.rule != last->command.rule ||
        percent_of(command) != percent_of(last->command) ||
        (is_on_mode(mode) && last->is_firm != (seen->has_control && decisions[device].keeper) &&
         !last->is_pending);
    const int is_reachable = is_on_mode(mode) ? seen->has_level : seen->responds;
    const int may_send = is_fresh || (is_due(last->renew_at_ms) && is_reachable);
    log_refusal(device);
    drop_outranked(device, decisions[device].mode, command.rule);
    last->was_outdated &= !is_fresh;
    last->mode = mode;
    last->command = command;
    const int is_lit = seen->is_on || seen->resumes || (mode == INTERLOCK && seen->is_fading_out);
    if (mode == OFF || mode == INTERLOCK)
        last->is_pending |= is_new || is_lit || before == HOLD;
    else
        last->is_pending = mode != LEAVE && (last->is_pending || is_fresh);
    // A suspended "on" must be cancelled before a release brings it back.
    const int is_blocked = decisions[device].mode == BLOCK, turns_off = mode == OFF || mode == INTERLOCK;
    if (!is_blocked && !turns_off)
        release(device, is_fresh);
    if (may_send && (last->is_pending || is_renewed(mode)))
        transmit(device, is_fresh, before);
    const int cancels = is_blocked && (requests[device].plain_mode == OFF || requests[device].is_explicit) &&
                        seen->has_serial && seen->responds;
    if (cancels && (seen->resumes || requests[device].is_explicit))
        send(device, OFF, (Command){requests[device].plain.rule, 0}, 0);
    if (mode != BLOCK && !((cancels || turns_off) && seen->resumes))
        release(device, is_fresh);
    close_requests(device);
}

// Returns a bit for each output that is to be on, and has not been sent.
NOINLINE static uint32_t send_offs(void) {
    uint32_t to_turn_on = 0;
    for (uint32_t device = 0; device < program.header.devices; device++)
        revive_rival(device);
    decide();
    for (uint32_t device = 0; device < program.header.devices; device++)
        if (is_on_mode(decisions[device].mode))
            to_turn_on |= 1u << device;
        else
            apply(device);
    return to_turn_on;
}

// Turns outputs off before it turns any on, and those in the order of their requests.
NOINLINE static void settle(void) {
    age_verdicts();
    for (uint32_t to_turn_on = send_offs(); to_turn_on;) {
        const uint32_t device = by_rank(to_turn_on, 0);
        to_turn_on &= ~(1u << device);
        apply(device);
    }
    for (uint32_t device = 0; device < program.header.devices; device++)
        if (devices[device].needs_grant && program.devices[device].interlocks)
            grant(device);
}

#endif
