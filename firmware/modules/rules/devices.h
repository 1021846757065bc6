// Reads the Devices. An event only prompts a read, so a lost, late or repeated event cannot give a wrong
// value.
#ifndef DEVICES_H
#define DEVICES_H

#include "outputs.h"
#include "pauses.h"
#include "timers.h"

enum {
    // A driver that does not respond, as during its restart, keeps its last readings for this long.
    MAX_SILENCE_MS = 3000,
    // It is no fault if a driver takes this long to start or to be replaced, or a sensor to get a reading.
    MAX_DRIVER_START_MS = 15000,
    MAX_SENSOR_START_MS = 45000,
    // A button is read more often than POLL_MS, and so is a Device whose events do not arrive.
    BUTTON_POLL_MS = 2000,
    POLL_SPEEDUP = 8,
    // Presses that were not seen are replayed, unless they are too old or too many to be meant.
    MAX_PRESS_AGE_MS = 6000,
    MAX_PRESSES = 8,
    // Over a longer time, two boards' clocks can drift apart by the length of a pause.
    MAX_COMPARISON_MS = 600000,
};
// The value of a text reading that is null. It is neither equal nor unequal to a text.
enum { NO_TEXT = -1 };

// A string becomes the number of the equal text in the program, or NONE.
static int64_t text_number_of(Text value) {
    uint32_t number = 0;
    if (text_is(value, "null"))
        return NO_TEXT;
    if (unwrap(&value, '"', '"'))
        for (const char *at = program.texts; at < program.end; at += text_length(at) + 1, number++)
            if (text_is(value, at))
                return number;
    return NONE;
}

// The report in `inbox`, and its "readings", which are empty if the Device has none. `levels` is the same, or
// else the "output" of a driver whose sensors have failed.
static Text report, readings, levels;
// A bit for each output that has had somebody else's explicit "off" since the last evaluation.
static uint32_t foreign_offs;

NOINLINE static int64_t number_in(const Text *object, const char *name) {
    const int64_t value = thousandths_of(member_of(*object, name));
    return value == NO_VALUE ? -1 : value / 1000;
}

// A driver whose readings lag, such as a meter's saved total, has the present ones under "live".
NOINLINE static void store_readings(uint32_t device) {
    for (uint32_t i = 0; i < program.header.readings; i++) {
        const Reading *reading = &program.readings[i];
        if (reading->device != device)
            continue;
        unread_levels &= ~(1u << i);
        Text value = member_of(member_of(report, FLASH("live")), text(reading->name));
        if (!value.length || !readings.length)
            value = member_of(levels, text(reading->name));
        values[i] = devices[device].is_starting && !value.length ? NO_VALUE
                    : reading->kind == READING_HEALTH            ? readings.length != 0
                    : !value.length                              ? NO_VALUE
                    : reading->kind == READING_TEXT              ? text_number_of(value)
                                                                 : thousandths_of(value);
    }
}

static void count_presses(Observed *state, int64_t count) {
    const uint16_t added = count - state->presses;
    if (count >= 0 && state->has_presses && added <= MAX_PRESSES &&
        now_ms - state->read_at_ms <= MAX_PRESS_AGE_MS && state->new_presses < MAX_PRESSES)
        state->new_presses += added;
    state->has_presses = count >= 0;
    if (count >= 0)
        state->presses = count;
}

static int is_output(uint32_t device) {
    for (const Action *action = program.actions; action < program.actions + program.header.actions; action++)
        if (action->device == device)
            return 1;
    return program.devices[device].interlocks != 0;
}

NOINLINE static int has_member(const char *name) {
    return member_of(report, name).length != 0;
}

NOINLINE static int is_true_in(const Text *object, const char *name) {
    return text_is(member_of(*object, name), "true");
}

// Whether a member of the report is this string. `word` may be a FLASH.
NOINLINE static int has_string(const char *name, const char *word) {
    Text value = member_of(report, name);
    return unwrap(&value, '"', '"') && text_is(value, word);
}

static int has_reason(const char *word) {
    return has_string("reason", word);
}

static void log_outside_change(uint32_t device, int has_restarted, int is_new_command) {
    const Observed *seen = &devices[device];
    flush();
    put_device("", device);
    put(seen->is_on ? FLASH(" is on") : FLASH(" is off"));
    const int has_lost = has_reason(FLASH("interlock")) || has_reason(FLASH("no_arbiter"));
    const int is_new_driver = has_restarted || has_reason(FLASH("start"));
    put(is_new_command               ? FLASH(": a manual command")
        : has_lost                   ? FLASH(": an interlock")
        : is_new_driver              ? FLASH(": its driver has restarted")
        : seen->is_blocked           ? FLASH(": it is blocked")
        : has_reason(FLASH("limit")) ? FLASH(": its time limit has ended")
                                     : "");
    flush();
}

// A change that the rules have not made replaces their commands. Holds and blocks take the output back.
static void follow_outside_change(uint32_t device, int has_restarted, int is_new_command,
                                  int is_own_command) {
    Sent *last = &sent[device];
    if (last->mode == OFF && last->is_pending && !is_new_command) { // a new driver is still owed that "off"
        last->renew_at_ms = now_ms;
        return;
    }
    const Command command = last->command;
    const int is_run =
        last->mode % BRIDGED == TIMED && action_of(command) && has_flag(command.rule - 1, RULE_HOLDS);
    if (!is_own_command || !requests[device].timer_owner || requests[device].timed.rule)
        leave_alone(device);
    if (!is_own_command)
        forget_timer_owner(device);
    if (is_new_command)
        end_limited_runs(device);
    else if (is_run && last->mode == TIMED && is_due(last->renew_at_ms - RETRY_MS)) // the driver was faster
        rules[command.rule - 1].ended |= bit_of(command.rule - 1, action_of(command));
    if (devices[device].is_on)
        promote_device(device);
    // The delay keeps two files that disagree from switching a relay at full speed.
    if (!(last->mode == HOLD || is_run) || has_restarted)
        last->renew_at_ms = now_ms;
    else if (!is_due(last->renew_at_ms - RETRY_MS))
        last->renew_at_ms = now_ms + RETRY_MS;
    if (is_run && !is_new_command)
        last->is_pending = 1;
    else if (!is_renewed(last->mode))
        last->mode = LEAVE;
}

// For a driver that reports `serial`. Returns whether somebody else has sent an explicit "off".
NOINLINE static int follow_serial(uint32_t device, int has_restarted) {
    Observed *seen = &devices[device];
    const int32_t serial = number_in(&report, FLASH("serial"));
    const int32_t stop_serial = number_in(&report, FLASH("stop_serial"));
    const uint16_t known = has_restarted ? 0 : seen->serial;
    const int16_t added = serial - known, added_by_stop = stop_serial - known;
    const int has_stop = seen->has_serial && stop_serial >= 0 && added_by_stop > 0 && added_by_stop <= added;
    seen->has_serial = serial >= 0;
    seen->serial = serial;
    const int is_waiting = has_reason(FLASH("waiting"));
    seen->is_granted &= is_waiting && !added && !has_restarted;
    seen->needs_grant = is_waiting && !seen->is_granted;
    // The winner must be read before a hold can take the interlock back.
    for (uint32_t other = 0; added && other < program.header.devices; other++)
        if (are_interlocked(device, other) && has_reason(FLASH("interlock"))) {
            devices[other].was_tried = 0;
            devices[other].poll_at_ms = now_ms;
        }
    return has_stop;
}

// Prompts a verdict if the driver has lost that of these rules.
NOINLINE static void follow_verdicts(uint32_t device) {
    Observed *seen = &devices[device];
    Sent *last = &sent[device];
    const int lacks_any = has_reason(FLASH("no_verdict"));
    const int lacks_own = lacks_any && has_string("by", file_name());
    seen->is_blocked = lacks_any || has_member(FLASH("blocked_by"));
    last->is_released &= !lacks_own;
    if (last->mode == BLOCK && seen->has_control && (lacks_own || !seen->is_blocked))
        last->renew_at_ms = now_ms;
}

static void observe_output(uint32_t device, int64_t uptime_ms, int has_restarted) {
    Observed *seen = &devices[device];
    const int64_t manual_at_ms = number_in(&report, FLASH("manual_at"));
    const int is_foreign_off = follow_serial(device, has_restarted);
    const uint8_t is_on = is_true_in(&levels, "on") || has_reason(FLASH("waiting"));
    const uint8_t brightness =
        manual_at_ms < 0 ? seen->brightness : number_in(&levels, FLASH("brightness_pct"));
    const int is_new_command = manual_at_ms > 0 && (uint16_t)manual_at_ms != seen->manual_stamp;
    const int differs = is_on != seen->is_on || (is_on && brightness != seen->brightness);
    const int is_own_command = is_new_command && seen->has_own_stamp && !differs;
    seen->has_own_stamp = 0;
    seen->is_on = is_on;
    seen->brightness = brightness;
    seen->has_control = manual_at_ms >= 0;
    const int64_t fade_end_ms = number_in(&report, FLASH("fade_end_at"));
    seen->can_fade = fade_end_ms >= 0;
    seen->is_fading_out = fade_end_ms > 0 && !is_on;
    follow_verdicts(device);
    if (differs && seen->is_blocked && is_renewed(sent[device].mode)) // the driver does not return to a hold
        sent[device].renew_at_ms = now_ms;
    // A block, and the return from one, replace no command.
    const int is_replaced = differs && !seen->resumes && !seen->is_blocked && !sent[device].is_pending;
    seen->resumes = is_true_in(&report, FLASH("resumes"));
    seen->is_manual = manual_at_ms > 0 && (uint64_t)(uptime_ms - manual_at_ms) < MAX_AGE_MS;
    seen->manual_stamp = manual_at_ms;
    if (is_new_command || !seen->was_tried)
        seen->manual_at_ms = now_ms - (uint32_t)(uptime_ms - manual_at_ms);
    if (differs && is_output(device))
        log_outside_change(device, has_restarted, is_new_command);
    if (has_restarted || is_new_command || is_foreign_off || is_replaced)
        follow_outside_change(device, has_restarted, is_new_command, is_own_command);
    if (is_foreign_off)
        foreign_offs |= 1u << device;
    const int is_first_report = !seen->was_tried || !seen->has_level;
    const int64_t left_ms = (is_on ? number_in(&report, FLASH("off_at")) : fade_end_ms) - uptime_ms;
    if (is_first_report && left_ms > 0)
        recover_timer(device, member_of(report, FLASH("set_by")), left_ms);
}

// Compares the driver's clock with its last report. Returns whether it has restarted.
static int follow_uptime(Observed *state, int64_t uptime_ms) {
    const uint32_t uptime_ds = uptime_ms / 100, elapsed_ms = now_ms - state->read_at_ms;
    const int is_younger = state->has_uptime && uptime_ms + RETRY_MS / 2 < elapsed_ms; // than that report
    const int has_restarted = uptime_ms >= 0 && (uptime_ds < state->uptime_ds || is_younger);
    if (uptime_ms >= 0 && state->has_uptime && !has_restarted && elapsed_ms < MAX_COMPARISON_MS)
        measure_pause((int64_t)(uptime_ds - state->uptime_ds) * 100 - elapsed_ms);
    state->has_uptime = uptime_ms >= 0;
    state->uptime_ds = uptime_ms >= 0 ? uptime_ds : 0;
    return has_restarted;
}

// Decides whether a Device without a reading is starting or down. Returns 0 while it may keep its readings.
NOINLINE static int classify_failure(Observed *state, int32_t status, uint32_t start_ms) {
    enum { UNIT_MS = 16 };
    if (!state->is_failing)
        state->is_failing = 1, state->failing_since = start_ms / UNIT_MS;
    const uint32_t age_ms = (uint16_t)(now_ms / UNIT_MS - state->failing_since) * UNIT_MS;
    if (status < 0 && age_ms < MAX_SILENCE_MS && !state->is_down && !state->is_starting)
        return 0;
    state->is_starting = !state->is_down &&
                         (status < 0 ? age_ms < MAX_DRIVER_START_MS &&
                                           (!state->was_read || !state->was_tried || status == K32_ERR_NOENT)
                                     : age_ms < MAX_SENSOR_START_MS &&
                                           text_is(member_of(report, "error"), FLASH("\"no reading yet\"")));
    return 1;
}

// Sets `report`, `readings` and `levels`. Returns the HTTP status or an error.
NOINLINE static int32_t read_report(uint32_t device) {
    uint32_t length = 0;
    const int32_t status = fetch_report(device, &length);
    readings = (Text){inbox, status > 0 ? length : 0};
    report = cut_json(&readings, 0);
    readings = member_of(report, FLASH("readings"));
    const Text ok = member_of(report, "ok");
    if (status != 200 || !text_is(ok, "true"))
        readings.length = 0;
    levels = readings.length ? readings : member_of(report, FLASH("output"));
    devices[device].responds = ok.length != 0;
    // The node's own response, while the driver's pod starts.
    return status == 503 && !ok.length ? K32_ERR_NOENT : status;
}

static void observe(uint32_t device, uint32_t start_ms) {
    Observed *state = &devices[device];
    const int64_t uptime_ms = number_in(&report, FLASH("uptime_ms"));
    // The driver's clock does not show a restart that the rules notice late, but a lost "on" does.
    const int has_lost_level = state->is_on && !is_true_in(&levels, "on") && has_reason(FLASH("start"));
    const int has_restarted = follow_uptime(state, uptime_ms) | has_lost_level;
    if (!state->has_level && is_renewed(sent[device].mode))
        sent[device].renew_at_ms = now_ms;
    if (has_restarted) {
        state->has_presses = 0;
        repeat_states(device);
        begin_resuming(0, 0);
    }
    count_presses(state, number_in(&readings, FLASH("presses")));
    observe_output(device, uptime_ms, has_restarted);
    state->read_at_ms = start_ms;
}

// Has the Device read again after the usual time. Its report is known to have been current at `since_ms`.
NOINLINE static void schedule_poll(uint32_t device, uint32_t since_ms) {
    Observed *state = &devices[device];
    state->poll_at_ms = now_ms + (state->needs_grant   ? RETRY_MS
                                  : state->has_presses ? BUTTON_POLL_MS
                                                       : POLL_MS) /
                                     (state->has_events ? 1 : POLL_SPEEDUP);
    // A renewal must not overwrite a manual command whose event was lost.
    if (sent[device].renew_at_ms - since_ms - 1 < state->poll_at_ms - since_ms)
        state->poll_at_ms = sent[device].renew_at_ms;
}

// The low bits of k32_pod_serial for the Device itself, or else for its driver's pod.
NOINLINE static uint16_t ask_for_serial(uint32_t device, int is_for_device) {
    const uint32_t start = line_length;
    put_device(is_for_device ? FLASH(DEVICE_PREFIX) : "", device);
    line_length -= text_length(output_suffix(device));
    put(is_for_device ? "" : FLASH("-driver"));
    const int32_t serial = k32_pod_serial(line + start, line_length - start);
    line_length = start;
    return serial > 0 ? serial : 0;
}

enum { KEPT = 1 << 16 };

// A number that changes with the Device's report, with the bit KEPT if the node keeps that. It is 0 unless
// the driver runs on this node. Without a wall clock it is 0 too, because only reads can then show a pause.
NOINLINE static uint32_t serial_of(uint32_t device) {
    if (!clock_offset_ms || !skips_ticks())
        return 0;
    const uint32_t serial = ask_for_serial(device, 1);
    return serial ? serial | KEPT : ask_for_serial(device, 0);
}

NOINLINE static void poll(uint32_t device) {
    Observed *state = &devices[device];
    const uint32_t serial = serial_of(device);
    state->pod_serial = serial;
    state->is_kept = serial >= KEPT;
    const uint32_t start_ms = k32_time_ms();
    const int32_t status = read_report(device);
    now_ms = k32_time_ms();
    if (levels.length)
        observe(device, start_ms);
    else if (has_member(FLASH("manual_at"))) { // it can be blocked although its part fails
        state->has_control = 1;
        state->has_serial = has_member(FLASH("serial"));
    }
    state->has_level = levels.length != 0;
    if (!readings.length || state->needs_grant)
        state->pod_serial = 0;
    if (state->pod_serial) // `assume_read` must not count the time of this call twice
        state->read_at_ms = now_ms;
    if (readings.length) {
        state->is_failing = state->is_starting = 0;
        state->was_read = 1;
        schedule_poll(device, now_ms);
    } else if (classify_failure(state, status, start_ms)) {
        // Calls block the other rules, so a Device that times out gets at most a tenth of the time.
        state->poll_at_ms = now_ms + RETRY_MS + 9 * (now_ms - start_ms);
    } else {
        state->poll_at_ms = now_ms + RETRY_MS / 4;
        return;
    }
    store_readings(device);
    state->was_tried = 1;
    state->is_available = readings.length != 0;
    if (state->is_down != (!state->is_available && !state->is_starting)) {
        state->is_down = !state->is_down;
        flush();
        put_device("", device);
        if (state->is_available)
            put(FLASH(" is available"));
        else
            put_number(status > 0 ? FLASH(" is unavailable: no reading, status ")
                                  : FLASH(" is unavailable: error "),
                       status);
        flush();
    }
}

#endif
