// Lowers the peak of an import, at which the heap holds both a module's file and the objects made from it.
#include <string.h>

#include "py/gc.h"

#include "port.h"

#include "py/reader.c"

// While the loader runs, its last registered clean-up is that of its reader.
static mp_reader_mem_t *loaders_reader(void) {
    const nlr_jump_callback_node_call_function_1_t *last = (void *)MP_STATE_THREAD(nlr_jump_callback_top);
    const bool has_function = last && last->callback.fun == mp_call_function_1_from_nlr_jump_callback;
    return has_function && last->func == mp_reader_mem_close ? last->arg : NULL;
}

void release_loaded_bytes(void) {
    mp_reader_mem_t *reader = loaders_reader();
    if (reader) {
        byte *start = (byte *)reader->beg;
        const size_t left = reader->end - reader->cur;
        reader->cur = memmove(start, reader->cur, left);
        reader->end = start + left;
        gc_realloc(start, left + 1, false); // 0 would free it
    }
}
