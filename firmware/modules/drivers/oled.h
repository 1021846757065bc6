// An OLED module of 128 columns on I2C. Commands: the data sheets of the SSD1306 and the SH1106.
// It draws one page of 8 pixel rows at a time, so it needs no frame buffer.
#ifndef OLED_H
#define OLED_H

#define HAS_ACTIONS
#define NO_CALIBRATION
#include "lines.h"
#include "runtime/font.h"

enum { WIDTH = 128, GLYPH_WIDTH = 5, CELL_WIDTH = 6, LARGEST_SIZE = 4, LONGEST_S = 7 * 86400 };
enum { COMMANDS = 0x00, DATA = 0x40 }; // the first byte of a transfer
enum { FAILURE_RETRY_MS = 1000 };

static uint32_t bus, address, is_sh1106, pages, is_flipped, contrast, interval_ms;
static uint8_t sizes[LINES];
// A hash of what each page shows.
static uint32_t drawn[LINES];
// A round polls the fields in turn.
static uint32_t next_field = FIELDS;
static uint64_t round_at_ms;
// The text of the action `show`, which replaces the lines. `message_end_ms` is 0 without a time limit.
static char message[LINES * COLUMNS];
static uint32_t message_length, message_size;
static uint64_t message_end_ms;
// The next tick reads the message's fields, so that the sender does not wait for other Devices.
static uint32_t has_unfilled_fields;

static void put_readings(void) {
    put(message_length ? "\"message\":true" : "\"message\":false");
}

// Sends nothing after a failure.
NOINLINE static void send(const void *data, uint32_t length) {
    const int32_t result = failure ? 0 : k32_i2c_transfer(bus, address, data, length, 0, 0);
    if (result < 0)
        failure = result == K32_ERR_TIMEOUT ? "the bus is held low"
                  : result == K32_ERR_IO    ? "the part refuses a command: is it another model?"
                                            : "the display does not answer";
}

// Draws the pixel rows 8 * part to 8 * part + 7 of a text whose pixels are squares of `size`.
static void draw_page(uint32_t page, const char text[COLUMNS], uint32_t size, uint32_t part) {
    uint32_t hash = size << 2 | part;
    for (uint32_t i = 0; i < COLUMNS; i++)
        hash = (hash ^ (uint8_t)text[i]) * 16777619; // the step of FNV-1a
    if (drawn[page] == (hash | 1))
        return;
    drawn[page] = hash | 1;
    out[0] = DATA;
    for (uint32_t x = 0; x < WIDTH; x++) {
        const uint32_t cell = x / size / CELL_WIDTH, column = x / size % CELL_WIDTH;
        uint32_t pixels = 0, glyph = 0;
        if (cell < COLUMNS / size && column < GLYPH_WIDTH && (uint8_t)text[cell] > ' ') {
            const uint32_t code = (uint8_t)text[cell];
            glyph = font[GLYPH_WIDTH * (code - (code > '~' ? 0xA0 - ('~' + 1 - ' ') : ' ')) + column];
        }
        for (uint32_t y = 0; glyph && y < 8; y++)
            pixels |= (glyph >> (8 * part + y) / size & 1) << y;
        out[1 + x] = pixels;
    }
    // The panel is in the middle of the SH1106's 132 columns.
    const uint8_t position[] = {COMMANDS, 0xB0 | page, is_sh1106 ? 2 : 0, 0x10};
    send(position, sizeof position);
    send(out, 1 + WIDTH);
}

// Removes one line from a message. A long one is broken at its last space.
static void wrap(Text *rest, uint32_t columns, char text[COLUMNS]) {
    uint32_t end = columns, skipped = 0;
    for (uint32_t i = 0; i <= columns; i++) {
        if (i == rest->length || rest->at[i] == '\n' || rest->at[i] == ' ')
            end = i, skipped = i < rest->length;
        if (i == rest->length || rest->at[i] == '\n')
            break;
    }
    for (uint32_t i = 0; i < COLUMNS; i++)
        text[i] = i < end ? rest->at[i] : ' ';
    *rest = (Text){rest->at + end + skipped, rest->length - end - skipped};
}

// Draws the pages that have changed.
NOINLINE static void draw(void) {
    const Field *field = fields;
    Text rest = {message, message_length};
    for (uint32_t line = 0, page = 0; page < pages && !has_unfilled_fields; line++) {
        char text[COLUMNS];
        const uint32_t size = message_length ? message_size : sizes[line];
        if (message_length)
            wrap(&rest, page + size <= pages ? COLUMNS / size : 0, text);
        else
            expand(lines[line], &field, COLUMNS / size, text);
        for (uint32_t part = 0; part < size && page < pages; part++)
            draw_page(page++, text, size, part);
    }
}

// The driver cannot read whether the display has lost power, so each round sets it up and draws it again. It
// is turned on last, because its RAM holds noise after power-on.
NOINLINE static void refresh(void) {
    static const uint8_t ssd1306_setup[] = {
        COMMANDS, 0x2E, // no scrolling
        0x20,     0x02, // page addressing, which is the SH1106's only mode
        0x8D,     0x14, // the charge pump; the SH1106's is on after a reset
    };
    static const uint8_t turn_on[] = {COMMANDS, 0xAF};
    // clang-format off
    const uint8_t setup[] = {
        COMMANDS,
        0xA8, 8 * pages - 1,                 // the number of rows
        0xDA, pages == LINES ? 0x12 : 0x02,  // 64 rows are wired alternately, and 32 in sequence
        0xD3, 0, 0x40,                       // no offset, and start at row 0
        is_flipped ? 0xA0 : 0xA1,            // the order of the columns
        is_flipped ? 0xC0 : 0xC8,            // and of the rows
        0x81, contrast,
        0xA4, 0xA6,                          // show the RAM, not inverted
    };
    // clang-format on
    failure = 0;
    if (!is_sh1106)
        send(ssd1306_setup, sizeof ssd1306_setup);
    send(setup, sizeof setup);
    for (uint32_t page = 0; page < LINES; page++)
        drawn[page] = 0;
    draw();
    send(turn_on, sizeof turn_on);
    publish();
}

static const char *act(Text body) {
    static const char *const keys[] = {"action", "text", "size", "for_s"};
    Text members[4];
    uint32_t count = 0, known = 0;
    for (uint32_t i = 0; i < 4; i++) {
        members[i] = body;
        count = select_member(&members[i], (Text){keys[i], text_length(keys[i])});
        known += members[i].length != 0;
    }
    Text text = members[1];
    const uint32_t size = !members[2].length ? 1 : members[2].length == 1 ? *members[2].at - '0' : 0;
    const double seconds = members[3].length ? real_of(members[3]) : LONGEST_S;
    if (known != count || !text_is(members[0], "\"show\"") || size - 1 >= LARGEST_SIZE ||
        !(seconds >= 0.001 && seconds <= LONGEST_S) ||
        (text.length && !unwrap(&text, '"', '"') && !(real_of(text) == real_of(text))))
        return "send the action show with a text, and optionally size (1 to 4) and for_s (up to 604800)";
    if (to_latin1(text, 1, message, 0) > sizeof message)
        return "the text is longer than 168 characters";
    message_length = to_latin1(text, 1, message, sizeof message);
    message_size = size;
    message_end_ms = members[3].length ? k32_time_ms() + thousandths(seconds) : 0;
    Text rest = {message, message_length};
    cut(&rest, '{');
    has_unfilled_fields = rest.length;
    refresh();
    return 0;
}

K32_EXPORT("k32_event")
int32_t k32_event(const char *topic, uint32_t topic_length, const char *data, uint32_t length) {
    Text device = {topic, topic_length};
    cut(&device, '.');
    take_report(device, (Text){data, length});
    draw();
    work_at_ms = 0;
    return 0;
}

// The time from `utc_ms` until a field that shows the time can change.
static uint32_t ms_until_new_time(const Field *field, uint64_t utc_ms) {
    uint32_t period_ms = 60000;
    for (uint32_t at = 0; at < field->format.length; at++)
        if (field->format.at[at] == 'S')
            period_ms = 1000;
    return period_ms - utc_ms % period_ms;
}

// One tick makes at most one request, so that events and actions do not wait for a whole round.
K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t argument) {
    static uint64_t refreshed_at_ms;
    (void)argument;
    const uint64_t now_ms = k32_time_ms(), utc_ms = k32_unix_time_ms();
    const int has_expired = message_end_ms && now_ms >= message_end_ms;
    const int starts_round = next_field >= field_count && now_ms >= round_at_ms;
    const int has_new_time = advance_times();
    if (has_expired)
        message_length = message_end_ms = 0;
    const int fills = has_unfilled_fields;
    if (fills)
        message_length = fill_fields(message, message_length, sizeof message), has_unfilled_fields = 0;
    if (starts_round)
        next_field = 0, round_at_ms = now_ms + interval_ms;
    if (has_expired || fills || starts_round || (failure && now_ms >= refreshed_at_ms + FAILURE_RETRY_MS)) {
        refreshed_at_ms = now_ms;
        refresh();
    } else if (next_field < field_count) {
        poll_field(&fields[next_field++]);
        draw();
    } else if (has_new_time && !failure) {
        draw();
    }
    uint64_t next_ms = message_end_ms && message_end_ms < round_at_ms ? message_end_ms : round_at_ms;
    for (const Field *field = fields; field < fields + field_count; field++) {
        const uint64_t new_time_ms = now_ms + ms_until_new_time(field, utc_ms);
        if (!field->device.length && new_time_ms < next_ms)
            next_ms = new_time_ms;
    }
    rest_until(failure || next_field < field_count ? 0 : next_ms);
    return next_field < field_count;
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    char line_name[] = "CONFIG_LINE1", size_name[] = "CONFIG_SIZE1";
    is_sh1106 = text_is((Text){out, variable("DEVICE_DRIVER", out, sizeof out)}, "sh1106");
    bus = number_setting("I2C_BUS", 0, 1);
    address = number_setting("I2C_ADDR", 0x3C, 0x77);
    interval_ms = number_setting("DEVICE_INTERVAL_MS", 10000, 3600000);
    pages = LINES >> choice_setting(SETTING_HEIGHT);
    is_flipped = bool_setting(SETTING_FLIP);
    contrast = number_setting(SETTING_CONTRAST);
    if (!check_zone()) {
        out_length = 0;
        put(SETTING_UTC_OFFSETS);
        put(" must come from deploy");
        refuse_setting();
    }
    for (uint32_t line = 0, used = 0; line < LINES && !is_misconfigured; line++) {
        line_name[sizeof line_name - 2] = size_name[sizeof size_name - 2] = '1' + line;
        used += sizes[line] = 1 + choice_setting(size_name, "1|2|3|4");
        const char *rule = read_line(line_name, &lines[line]);
        if (rule || (lines[line].length && used > pages)) {
            out_length = 0;
            put(line_name);
            put(rule ? rule : " is below the screen: the sizes may add up to 8, or to 4 with height 32");
            refuse_setting();
        }
    }
    return is_misconfigured;
}

#endif
