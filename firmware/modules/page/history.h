// Keeps the mean of each series in each of the last STEPS steps, oldest first. NaN is a gap.
#ifndef HISTORY_H
#define HISTORY_H

#include "peers.h"

// A shorter pause is not worth a gap. After a restore, the wall clock may take CLOCK_WAIT_S to be set.
enum { MIN_PAUSE_MS = 3000, CLOCK_WAIT_S = 60 };
#define GAP __builtin_nanf("")
// The sample of an output that was on only between two samples.
#define PULSE 0.1f

// The pod's memory limit has space for `content.series` of them.
extern float __heap_base[][STEPS];
#define means __heap_base

static uint32_t sample_counts[MAX_SERIES], last_on_at[MAX_SERIES];
// The last value of each series, which stands while its driver has the same serial. 0 is no serial.
static struct {
    int32_t serial;
    float value;
} known[MAX_SERIES];
// On the pod's clock.
static int64_t step_start_ms;
// The wall clock minus the pod's clock, or 0 if there has been no wall clock.
static int64_t clock_offset_ms;
static uint32_t awaits_clock_until_s;
// The uptime of the first series' driver minus the pod's clock, or 0 if that is unknown.
static int64_t driver_offset_ms;
// A bit for each series that was taken over from the previous pod.
static uint32_t imported;

static void shift(uint32_t series, uint64_t steps) {
    const uint32_t kept = steps < STEPS ? STEPS - steps : 0;
    __builtin_memmove(means[series], means[series] + STEPS - kept, kept * sizeof(float));
    for (uint32_t step = kept; step < STEPS; step++)
        means[series][step] = GAP;
    sample_counts[series] = 0;
}

static void clear_history(void) {
    for (uint32_t series = 0; series < content.series; series++)
        shift(series, STEPS);
    step_start_ms = k32_time_ms();
    clock_offset_ms = awaits_clock_until_s = 0;
}

// The pod's clock pauses while it is frozen, so only the wall clock gives the age of old values.
static void resume_history(void) {
    awaits_clock_until_s = now_s() + CLOCK_WAIT_S;
    driver_offset_ms = 0;
    __builtin_memset(known, 0, sizeof known); // the serials were those of another run of a node
    if (!clock_offset_ms)
        clear_history();
}

static void note_driver_clock(Text report) {
    const int64_t uptime = thousandths_of(member_of(report, "uptime_ms"));
    if (uptime != NO_VALUE)
        driver_offset_ms = (uptime / 1000 - k32_time_ms()) | 1;
}

// How long a driver has run while this pod has not. A thaw has no entry point that would tell.
static int64_t frozen_ms(void) {
    const int64_t before_ms = driver_offset_ms;
    if (!before_ms)
        return 0;
    Source source;
    read_source(&source, 0);
    fetch(source.device, "/");
    note_driver_clock(cut_json(&response, 0));
    return driver_offset_ms - before_ms;
}

// Makes the values older by the length of a pause. Any other step of the wall clock is a correction of that
// clock, and leaves their age as it is. This overwrites `buffer`.
static void account_for_pause(void) {
    const int64_t unix_ms = k32_unix_time_ms();
    if (!unix_ms)
        return;
    const int64_t offset_ms = unix_ms - k32_time_ms();
    int64_t pause_ms = clock_offset_ms ? offset_ms - clock_offset_ms : 0;
    const int was_restored = awaits_clock_until_s != 0;
    if (pause_ms > MIN_PAUSE_MS && !was_restored) {
        const int64_t confirmed_ms = frozen_ms();
        pause_ms = confirmed_ms < pause_ms ? confirmed_ms : pause_ms;
    }
    if (pause_ms > MIN_PAUSE_MS)
        step_start_ms -= pause_ms;
    clock_offset_ms = offset_ms;
    awaits_clock_until_s = 0;
}

// Makes the last step the current one. Returns 0 while the length of a pause is unknown.
static int advance(void) {
    if (now_s() < awaits_clock_until_s)
        return 0;
    if (awaits_clock_until_s)
        clear_history();
    const int64_t steps = (k32_time_ms() - step_start_ms) / STEP_MS;
    for (uint32_t series = 0; steps && series < content.series; series++)
        shift(series, steps);
    step_start_ms += steps * STEP_MS;
    return 1;
}

// An output whose sensors fail reports its level as "output".
static Text readings_in(Text report) {
    return member_of(report, text_is(member_of(report, "ok"), "true") ? "readings" : "output");
}

static int was_turned_on(uint32_t series, Text report) {
    const uint32_t before = last_on_at[series];
    const int64_t on_at = thousandths_of(member_of(report, "on_at"));
    last_on_at[series] = (uint32_t)on_at | 1;
    return before && on_at > 0 && before != last_on_at[series];
}

static void add_sample(uint32_t series, float value) {
    float *mean = &means[series][STEPS - 1];
    const uint32_t count = ++sample_counts[series];
    *mean = __builtin_isnan(*mean) ? value : *mean + (value - *mean) / count;
}

// A light reports the brightness that it remembers or fades to. This is the one that it has.
static int64_t real_brightness(int64_t reported, Text report, const char *switch_name) {
    const int64_t level = thousandths_of(member_of(report, "level_pct"));
    if (level != NO_VALUE && text_is((Text){"on", 2}, switch_name))
        return level;
    return text_is(member_of(readings_in(report), switch_name), "false") ? 0 : reported;
}

static void sample(void) {
    Source source;
    Text report = {"", 0}, readings = report;
    int32_t serial = 0, is_fetched = 0;
    for (uint32_t series = 0, device = MAX_DEVICES; series < content.series; series++) {
        read_source(&source, 2 * series);
        if (source.device != device) {
            device = source.device;
            serial = serial_of_driver(device);
            is_fetched = 0;
        }
        if (serial && serial == known[series].serial) {
            add_sample(series, known[series].value);
            continue;
        }
        known[series].serial = 0;
        if (!is_fetched) {
            is_fetched = 1;
            fetch(device, "/");
            report = cut_json(&response, 0);
            readings = readings_in(report);
            if (!series)
                note_driver_clock(report);
        }
        int64_t value = thousandths_of(member_of(readings, source.reading));
        if (value == NO_VALUE)
            continue;
        const int has_pulse = text_is((Text){"on", 2}, source.reading) && was_turned_on(series, report);
        read_source(&source, 2 * series + 1);
        if (*source.reading)
            value = real_brightness(value, report, source.reading);
        known[series].value = value / 1000.0;
        if (!member_of(report, "level_pct").length) // a light does not publish the steps of a fade
            known[series].serial = serial;
        add_sample(series, !value && has_pulse ? PULSE : known[series].value);
    }
}

// A line of JSON that describes the series, the age of the last step in milliseconds, and the means.
static void answer_history(void) {
    const uint32_t age_ms = k32_time_ms() - step_start_ms;
    answer_content(content.legend);
    k32_resp_write(&age_ms, sizeof age_ms);
    for (uint32_t series = 0; series < content.series; series++)
        k32_resp_write(means[series], sizeof *means);
}

// Takes the number of a series, the age of its last step, and its means. Only a new pod does so, and once.
static int import_series(Text body) {
    struct {
        uint32_t series, age_ms;
    } head;
    if (body.length != sizeof head + sizeof *means || now_s() > IMPORT_WINDOW_S)
        return 0;
    __builtin_memcpy(&head, body.at, sizeof head);
    if (head.series >= content.series || imported >> head.series & 1)
        return 0;
    const int64_t start_ms = k32_time_ms() - head.age_ms;
    if (!imported)
        step_start_ms = k32_time_ms() - head.age_ms % STEP_MS;
    imported |= 1 << head.series;
    __builtin_memcpy(means[head.series], body.at + sizeof head, sizeof *means);
    shift(head.series, (step_start_ms - start_ms + STEP_MS / 2) / STEP_MS);
    if (!__builtin_isnan(means[head.series][STEPS - 1]))
        sample_counts[head.series] = head.age_ms / SAMPLE_MS + 1;
    return 1;
}

#endif
