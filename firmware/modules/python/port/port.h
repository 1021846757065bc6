// What the files of the port share.
#ifndef PORT_H
#define PORT_H

#include "py/bc.h"
#include "py/runtime.h"
#include "runtime/k32_app_abi.h"

// The callbacks that the library registers with _k32.hook.
enum { HOOK_REQUEST, HOOK_EVENT, HOOK_TIMER, HOOK_RESTORED, HOOK_COUNT };

// A program starts with its identity, in base64. The byte at PROGRAM_FLAGS_AT, decoded, has the flags.
enum { PROGRAM_ID_CHARS = 16, PROGRAM_HEADER_BYTES = 12, PROGRAM_FLAGS_AT = 9 };
enum { PROGRAM_EXITS_AT_END = 1, PROGRAM_SURVIVES_ERRORS = 2 };

// --- modules.c

// Reads the start of a file, zero-padded. Returns whether the file could be opened.
bool read_file_start(const char *path, char *out, size_t size);
unsigned program_flags(void);
#define PROGRAM_FILE "/python/code"
#define REPL_FILE "/python/repl"

// --- driver.c

enum { TICK_MS = 100 }; // as in formats/python_pods.py
int64_t driver_due_ms(void);
void tick_driver(const void *unused);

// --- streams.c

void flush_log(void);
// Closes the files whose objects a collection has just freed, or all of them.
void close_dropped_files(bool is_heap_gone);

// --- schedule.c

// Starts the time slice of a call from the node.
void begin_call(uint32_t slice_ms);
// Runs the main program from `frame` until it suspends or ends. Raises its exception.
void run_main(mp_code_state_t *frame);
// Called between two bytecodes after request_check(). Returns true if the VM must return now.
bool suspend_if_due(mp_code_state_t *frame);
// Waits for a time, or until _k32.wake() if `is_wakeable`. A negative time is endless.
void pod_sleep(mp_int_t ms, bool is_wakeable);
void wake_main(void);
void reset_schedule(void);

extern int64_t main_due_ms, timer_due_ms;
extern bool is_slice_over;
#define NEVER INT64_MAX

// The VM tests this field after each branch anyway, so it serves as the flag.
static inline void request_check(void) {
    MP_STATE_THREAD(mp_pending_exception) = mp_const_none;
}

#endif
