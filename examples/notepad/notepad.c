// A note pad on the Cardputer: shows what is typed, and serves it over HTTP. Esc (Fn and `) clears it.
#define ROOM_BYTES 1024
#include "answer.h"
#include "request.h"

enum { COLUMNS = 39, ROWS = 12, LEFT = 3, TOP = 15, CELL_WIDTH = 6, LINE_HEIGHT = 10 };
enum { BLACK = 0x0000, WHITE = 0xFFFF, TEAL = 0x03AD, ORANGE = 0xFD20 };
static char lines[ROWS][COLUMNS];
static uint32_t lengths[ROWS], row;

static void draw_at_cursor(char c, uint32_t color) {
    k32_display_text(LEFT + lengths[row] * CELL_WIDTH, TOP + row * LINE_HEIGHT, &c, 1, color, BLACK);
}

static void clear(void) {
    lengths[row = 0] = 0;
    k32_display_rect(0, TOP, 240, ROWS * LINE_HEIGHT, BLACK);
}

static void edit(char key) {
    draw_at_cursor(' ', BLACK);
    if (key == 27) {
        clear();
    } else if (key == '\b' && lengths[row] > 0) {
        lengths[row]--;
    } else if (key == '\b' && row > 0) {
        row--;
    } else if ((key == '\n' || lengths[row] == COLUMNS) && row + 1 < ROWS) {
        lengths[++row] = 0;
    }
    if (key >= ' ' && lengths[row] < COLUMNS) {
        draw_at_cursor(key, WHITE);
        lines[row][lengths[row]++] = key;
    }
    draw_at_cursor('_', ORANGE);
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    k32_display_rect(0, 0, 240, 12, TEAL);
    edit(27);
    return k32_display_text(LEFT, 2, "Notes", 5, WHITE, TEAL);
}

K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t now_ms) {
    (void)now_ms;
    for (int32_t key; (key = k32_key_read()) > 0;)
        edit((char)key);
    return 1; // again in 10 ms
}

K32_EXPORT("k32_handle") int32_t k32_handle(uint32_t block, uint32_t length) {
    if (!text_is(read_request(block, length).path, "/"))
        return answer_not_found();
    answer_begin(200, "text/plain");
    for (uint32_t i = 0; i <= row; i++) {
        k32_resp_write(lines[i], lengths[i]);
        answer_text("\n");
    }
    return 200;
}
