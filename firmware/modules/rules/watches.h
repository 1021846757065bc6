// The node calls the rules when a report that it keeps changes, or when its driver stops. Such a Device is
// watched instead of polled. For any other local driver, the serial of its pod can replace a read.
#ifndef WATCHES_H
#define WATCHES_H

#include "devices.h"

// The estimate of a driver's clock must never be ahead, which would look like a restart. So it lags by this
// much, or after a rest by as long as the node's call may take to arrive.
enum { CONFIRMED_LAG_MS = 100, RESTED_LAG_MS = 1000 };

static int has_serial_of_node(uint32_t device) {
    return devices[device].pod_serial && devices[device].was_tried && clock_offset_ms;
}

static int is_watched(uint32_t device) {
    return has_serial_of_node(device) && devices[device].is_kept;
}

// Whether the node knows that the driver lives, and would repeat its last report.
NOINLINE static int is_unchanged(uint32_t device) {
    const uint32_t serial = devices[device].pod_serial | devices[device].is_kept * KEPT;
    return has_serial_of_node(device) && serial == serial_of(device);
}

// Has the effects of a read, `lag_ms` ago, that has returned the last report again.
NOINLINE static void assume_read(uint32_t device, uint32_t lag_ms) {
    Observed *state = &devices[device];
    const uint32_t elapsed_ms = now_ms - state->read_at_ms;
    const uint32_t elapsed_ds = elapsed_ms > lag_ms ? (elapsed_ms - lag_ms) / 100 : 0;
    state->read_at_ms += 100 * elapsed_ds;
    state->uptime_ds += state->has_uptime ? elapsed_ds : 0;
    state->is_manual &= now_ms - state->manual_at_ms < MAX_AGE_MS;
}

// Takes the place of `poll` if the report is unchanged. Returns whether it does.
NOINLINE static int confirm(uint32_t device) {
    if (!is_unchanged(device))
        return 0;
    assume_read(device, CONFIRMED_LAG_MS);
    schedule_poll(device, now_ms);
    return 1;
}

// No watched report has changed during a rest, or the node would have ended it sooner.
NOINLINE static void resume_watches(uint32_t rested_at_ms) {
    for (uint32_t device = 0; device < program.header.devices; device++)
        if (is_watched(device)) {
            assume_read(device, RESTED_LAG_MS);
            schedule_poll(device, rested_at_ms);
        }
}

// Prompts a read of each watched Device that has changed. If its event is waiting, that comes first, so the
// rules see the changes of one instant in their order.
NOINLINE static void check_watches(void) {
    for (uint32_t device = 0; device < program.header.devices; device++)
        if (is_watched(device) && !is_unchanged(device)) {
            devices[device].pod_serial = 0;
            devices[device].poll_at_ms = now_ms + 1;
        }
}

#endif
