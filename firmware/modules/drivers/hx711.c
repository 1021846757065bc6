// A load cell on channel A of an HX711, at a gain of 128. Protocol: Avia Semiconductor's data sheet.
#define HAS_ACTIONS
#include "sensor.h"

// The 25th pulse selects the channel and the gain, and makes the data line high.
enum { PULSES = 25, FULL_SCALE = 1 << 23 };
// The weight is right for a cell of 5 kg and 1 mV/V. spec.calibration scales it for the actual cell.
enum { COUNTS_PER_GRAM = 430 };
// A conversion takes up to 100 ms, or 400 ms after power-on.
enum { SAMPLES = 3, POLL_INTERVAL_MS = 20, LONGEST_CONVERSION_MS = 600 };

static uint32_t clock_pin, data_pin, sample_count, is_loaded;
// When the next conversion is overdue, or 0 between two measurements.
static int64_t overdue_at_ms;
static int32_t samples[SAMPLES], raw;
// The tag distinguishes it from the state of a driver that the Device had before.
enum { TAG = 0x711 };
typedef struct {
    int32_t tare, tag;
} Saved;
static int32_t tare;

static void put_readings(void) {
    put_thousandths("\"weight_g\":", thousandths((double)(raw - tare) / COUNTS_PER_GRAM));
    put_thousandths(",\"raw\":", raw * 1000ll);
    put_thousandths(",\"tare_raw\":", tare * 1000ll);
}

// The protocol has no checksum, and a read that overlaps the end of a conversion can be wrong.
static int32_t median(void) {
    const int32_t low = samples[samples[1] < samples[0]], high = samples[samples[1] >= samples[0]];
    return samples[2] < low ? low : samples[2] > high ? high : samples[2];
}

// Takes a conversion if one is ready. Returns `unfinished` until it has set `raw` or has failed.
NOINLINE static const char *poll(void) {
    const int32_t frame = k32_shift_in(clock_pin, data_pin, PULSES, 1);
    const int64_t now_ms = k32_time_ms();
    if (frame >= 0)
        samples[sample_count++] = (frame >> 1 ^ FULL_SCALE) - FULL_SCALE;
    if (frame >= 0 || !overdue_at_ms)
        overdue_at_ms = now_ms + LONGEST_CONVERSION_MS;
    const int is_held_low = frame >= 0 && !(frame & 1), is_complete = sample_count == SAMPLES;
    if (!is_held_low && !is_complete && now_ms < overdue_at_ms)
        return unfinished;
    sample_count = overdue_at_ms = 0;
    if (is_held_low)
        return "the data line stays low: check both wires";
    if (!is_complete)
        return silent;
    const int32_t found = median();
    if (found == -FULL_SCALE || found == FULL_SCALE - 1)
        return "the load cell is overloaded or disconnected";
    raw = found;
    return 0;
}

static const char *load(void) {
    Saved saved;
    const int32_t length = k32_state_load(&saved, sizeof saved);
    if (length == sizeof saved && saved.tag == TAG)
        tare = saved.tare;
    is_loaded = length >= 0 || length == K32_ERR_NOENT || length == K32_ERR_TOOBIG;
    return is_loaded ? 0 : "the saved tare cannot be read";
}

static const char *measure(void) {
    if (!is_loaded)
        TRY(load());
    const char *result = poll();
    if (result == silent) // it has already waited, and a rule may be filling a vessel up to a weight
        failed_attempts = ATTEMPTS;
    return result == unfinished ? resume_in(POLL_INTERVAL_MS) : result;
}

// The last reading may be from before the container was placed on the scale.
static const char *measure_now(void) {
    const char *result;
    sample_count = overdue_at_ms = 0;
    while ((result = poll()) == unfinished)
        esp32_delay_ms(POLL_INTERVAL_MS);
    return result;
}

// Takes a value within the range of int32_t.
static const char *set_tare(double value) {
    const int32_t counts = __builtin_wasm_trunc_s_i32_f64(value); // a cast would check the range again
    const int32_t error = k32_state_save(&(Saved){counts, TAG}, sizeof(Saved));
    if (error < 0)
        return error == K32_ERR_AGAIN ? "saved too often: try again later" : "the tare cannot be saved";
    tare = counts;
    is_loaded = 1;
    return 0;
}

// The counts above the tare at which the calibrated weight is 0. A calibration that only adds a reading
// leaves the weight as it is.
static double counts_of_zero(void) {
    out_length = 0;
    find("CALIBRATION_", (Text){"\"weight_g\"", 10});
    const double offset = found.numbers[0], *from = found.numbers + 1, *to = found.numbers + 3;
    const double grams = from[0] - (offset + to[0]) * (from[1] - from[0]) / (to[1] - to[0]);
    const int applies = !found.name.length && __builtin_fabs(grams) < 4e6; // it is NaN without a calibration
    return applies ? __builtin_rint(grams * COUNTS_PER_GRAM) : 0;
}

static const char *act(Text body) {
    static const char *const keys[] = {"\"action\"", "\"tare_raw\"", 0};
    Text members[2] = {0};
    const int is_object = read_members(body, keys, members);
    const double preset = real_of(members[1]);
    const int is_tare = text_is(members[0], "\"tare\"") && !members[1].at;
    const int is_preset = text_is(members[0], "\"preset\"") && __builtin_fabs(preset) < FULL_SCALE;
    if (!is_object || !(is_tare || is_preset))
        return "send the action tare, or preset with a tare_raw from -8388607 to 8388607";
    const char *result = measure_now();
    if (is_preset || !result)
        TRY(set_tare(is_preset ? preset : raw - counts_of_zero()));
    failure = result;
    publish();
    return 0;
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    clock_pin = number_setting("PIN_CLOCK", 0, 255);
    data_pin = number_setting("PIN_DATA", 0, 255);
    if (is_misconfigured)
        return 1;
    esp32_gpio_write(clock_pin, 0);
    return set_pin_mode(clock_pin, K32_GPIO_OUTPUT) || set_pin_mode(data_pin, K32_GPIO_INPUT_PULLUP);
}
