// A WS2812 or SK6812 strip as one color light.
#define IS_DIMMABLE 1
#define HAS_COLOR
#define USAGE "send toggle, or set with on, brightness_pct 0 to 100 and color #rrggbb"
#include "output.h"

enum { COLOR_BYTES = 3, NO_COLOR = 1 << 24 };

// A fade goes from `first_color` to `color`. The next two are for the command in progress.
static uint32_t color, first_color, asked_color, shown_before;
static uint32_t saved_color, pixel_bytes, frame_bytes;
static uint8_t is_linear;
static char order[5] = "grb";
// A frame starts in the text buffer, and continues in the free memory after it.
static uint8_t *volatile frame = (uint8_t *)out;

static void put_readings(void) {
    char text[] = ",\"color\":\"#000000\"";
    for (uint32_t i = 0; i < 6; i++)
        text[sizeof text - 3 - i] = "0123456789abcdef"[color >> 4 * i & 15];
    put_level(&main_output);
    put(text);
}

// The value of the JSON string "#rrggbb", or NO_COLOR.
static uint32_t color_of(Text text) {
    uint32_t value = 0;
    if (text.length != 9 || text.at[0] != '"' || text.at[1] != '#' || text.at[8] != '"')
        return NO_COLOR;
    for (uint32_t i = 2; i < 8; i++) {
        const uint32_t digit = text.at[i] - '0', letter = (text.at[i] | 32) - 'a';
        if (digit > 9 && letter > 5)
            return NO_COLOR;
        value = value << 4 | (digit <= 9 ? digit : letter + 10);
    }
    return value;
}

// The number that is saved with the pin has no space for the color. A later update repeats a refused write.
NOINLINE static void save_color(void) {
    if (main_output.restores && color != saved_color &&
        k32_state_save((const uint8_t *)&color, COLOR_BYTES) >= 0)
        saved_color = color;
}

NOINLINE static uint32_t shown_color(void) {
    uint32_t shown = 0;
    for (uint32_t shift = 0; shift < 8 * COLOR_BYTES; shift += 8)
        shown |= between(&fade, first_color >> shift & 255, color >> shift & 255) << shift;
    return shown;
}

// A white LED takes over what the three colors have in common. Only the strongest LED is rounded up, which
// keeps 1% visible, and the others keep their ratio to it.
static uint32_t level_of(char channel) {
    uint32_t white = pixel_bytes == 4 ? 255 : 0, value = 0, strongest = 1;
    for (uint32_t i = 0; i < COLOR_BYTES; i++) {
        const uint32_t part = shown_color() >> 8 * i & 255;
        white = part < white ? part : white;
        strongest = part > strongest ? part : strongest;
        value = channel == "bgr"[i] ? part : value;
    }
    value = channel == 'w' ? white : value - white;
    strongest = strongest - white > white ? strongest - white : white;
    const uint64_t share = fade.level * (is_linear ? FULL_LEVEL : fade.level);
    const uint32_t peak = (strongest * share + FULL_LEVEL * FULL_LEVEL - 1) / (FULL_LEVEL * FULL_LEVEL);
    return (value * peak + strongest / 2) / strongest;
}

static void drive(void) {
    uint8_t *const bytes = frame;
    for (uint32_t i = 0; i < frame_bytes; i++)
        bytes[i] = i < pixel_bytes ? level_of(order[i]) : bytes[i - pixel_bytes];
    const uint32_t flags =
        (pixel_bytes == 4 ? K32_STRIP_RGBW : 0) | (order[0] == 'r' ? K32_STRIP_RED_FIRST : 0);
    const int32_t result = k32_strip_write(pin, bytes, frame_bytes, flags);
    failure = result == K32_ERR_NOMEM ? "the node is out of memory"
              : result < 0            ? "the pin cannot be written"
                                      : 0;
    save_color();
}

static int read_color(Text member) {
    asked_color = member.at ? color_of(member) : color;
    return asked_color != NO_COLOR;
}

// A strip that is dark takes its new color at once.
static int take_color(void) {
    const int is_new = asked_color != color;
    shown_before = fade.level ? shown_color() : asked_color;
    color = asked_color;
    return is_new;
}

static void start_color(int is_new_fade) {
    first_color = is_new_fade ? shown_before : color;
}

static uint32_t color_distance(void) {
    uint32_t distance = 0;
    for (uint32_t shift = 0; shift < 8 * COLOR_BYTES; shift += 8)
        distance |= __builtin_abs((int32_t)(first_color >> shift & 255) - (int32_t)(color >> shift & 255));
    return distance * (FULL_LEVEL / 255);
}

// The setting is "#rrggbb", as in a command, or a number.
static uint32_t color_setting(void) {
    const uint32_t length = variable("CONFIG_COLOR", out + 1, 8);
    out[0] = out[length + 1] = '"';
    const uint32_t found = color_of((Text){out, length + 2});
    return found == NO_COLOR ? number_setting(SETTING_COLOR) : found;
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    is_linear = choice_setting(SETTING_CURVE);
    main_output.wish.brightness = number_setting(SETTING_BRIGHTNESS_PCT);
    color = color_setting();
    if (choice_setting(SETTING_ORDER))
        variable("CONFIG_ORDER", order, sizeof order - 1);
    pixel_bytes = order[3] ? 4 : 3;
    frame_bytes = pixel_bytes * number_setting(SETTING_PIXELS);
    uint32_t memory_bytes, limit;
    k32_mem_stats(&memory_bytes, &limit);
    if (!is_misconfigured && (!frame_bytes || (uintptr_t)out + frame_bytes > memory_bytes)) {
        out_length = 0;
        put("CONFIG_PIXELS");
        put(" must be at least 1, and fit spec.memory");
        refuse_setting();
    }
    start_output();
    if (main_output.restores && k32_state_load((uint8_t *)&saved_color, COLOR_BYTES) == COLOR_BYTES)
        color = saved_color;
    saved_color = color;
    return is_misconfigured;
}

K32_EXPORT("k32_stop") int32_t k32_stop(void) {
    save_color();
    return 0;
}
