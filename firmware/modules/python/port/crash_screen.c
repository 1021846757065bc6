// Shows an exception in the last lines of the display. It needs no heap, so it also shows a MemoryError.
#include "port.h"

enum { CELL_WIDTH = 6, CELL_HEIGHT = 8, LINES = 3, BLACK = 0, WHITE = 0xffff, DARK_RED = 0xa000 };

typedef struct {
    int32_t x, y, width;
} Cursor;

bool has_interacted;

// Moves the cursor to the start of these lines.
static __attribute__((noinline)) void fill_lines(Cursor *cursor, uint32_t color) {
    int32_t format = 0;
    *cursor = (Cursor){0};
    k32_display_info(&cursor->width, &cursor->y, &format);
    cursor->y -= LINES * CELL_HEIGHT;
    k32_display_rect(0, cursor->y, cursor->width, LINES * CELL_HEIGHT, color);
}

static void write_wrapped(void *data, const char *text, size_t length) {
    Cursor *cursor = data;
    for (size_t i = 0; i < length; i++) {
        if (cursor->x + CELL_WIDTH > cursor->width) {
            cursor->x = 0;
            cursor->y += CELL_HEIGHT;
        }
        k32_display_text(cursor->x, cursor->y, text + i, 1, WHITE, DARK_RED);
        cursor->x += CELL_WIDTH;
    }
}

void show_crash(mp_obj_t exception) {
    if (running_flags & PROGRAM_HAS_SCREEN) {
        Cursor cursor;
        fill_lines(&cursor, DARK_RED);
        print_briefly(&(mp_print_t){&cursor, write_wrapped}, exception);
    }
}

void erase_crash(void) {
    if (running_flags & PROGRAM_OWNS_SCREEN) {
        Cursor cursor;
        fill_lines(&cursor, BLACK);
    }
}
