// What the files of the port share.
#ifndef PORT_H
#define PORT_H

#include "py/bc.h"
#include "py/runtime.h"
#include "runtime/k32_app_abi.h"

// The callbacks that the library registers with _k32.hook.
enum { HOOK_REQUEST, HOOK_EVENT, HOOK_TIMER, HOOK_RESTORED, HOOK_TICK, HOOK_COUNT };

// A program starts with its identity, in base64. The byte at PROGRAM_FLAGS_AT, decoded, has the flags.
enum { PROGRAM_ID_CHARS = 16, PROGRAM_HEADER_BYTES = 12, PROGRAM_FLAGS_AT = 9 };
enum { PROGRAM_EXITS_AT_END = 1, PROGRAM_SURVIVES_ERRORS = 2 };

// --- modules.c

// The part of an archive that has been decoded from base64.
typedef struct {
    const uint8_t *next, *end;
} ByteSource;
void refill(ByteSource *source);

static inline __attribute__((always_inline)) uint32_t take_byte(ByteSource *source) {
    if (source->next == source->end) {
        refill(source);
    }
    return *source->next++;
}

// Reads the start of a file, zero-padded. Returns whether the file could be opened.
bool read_file_start(const char *path, char *out, size_t size);
unsigned program_flags(void);
#define PROGRAM_FILE "/python/code"
#define REPL_FILE "/python/repl"
// Where the REPL's input has an archive of further modules, or 0.
extern uint32_t repl_archive_at;

// --- inflate.c

// Its tables are on the stack, because the heap is fullest during an import.
enum { INFLATE_STACK_BYTES = 1024 };
// Returns false if the data is damaged.
bool inflate(ByteSource *source, uint8_t *start, size_t size);

// --- interning.c

void forget_interned(void);

// --- pod.c

void log_exception(mp_obj_t exception);

// --- failures.c

void note_failure(mp_obj_t exception);
// Logs the last failure again, if that is due.
void summarize_failures(void);

// --- driver.c

enum { TICK_MS = 100 }; // as in formats/python_pods.py
int64_t driver_due_ms(void);
void tick_driver(const void *unused);

// --- streams.c

void flush_log(void);
// Closes the files whose objects a collection has just freed, or all of them.
void close_dropped_files(bool is_heap_gone);

// --- schedule.c

typedef enum { THREAD_MAIN, THREAD_JOB, THREAD_COUNT } ThreadId;
enum { SLICE_MS = 100 };
#define NEVER INT64_MAX

// Starts the time slice of a call from the node.
void begin_call(uint32_t slice_ms);
// Keeps the time slice from ending in the next few milliseconds. It works only a few times in each.
void extend_slice(void);
// The function is called when the thread first runs.
void start_thread(ThreadId id, mp_obj_t function);
// Runs a thread until it suspends or ends. Returns the exception that ended it, or MP_OBJ_NULL.
mp_obj_t run_thread(ThreadId id, mp_obj_t injected);
bool is_alive(ThreadId id);
int64_t due_ms(ThreadId id);
bool is_in_main(void);
// Makes the next exception end the running thread, or else the call from the node.
void drop_handlers(void);
// Starts the job, unless there is one. The main program and the timers wait for an exclusive job.
bool spawn(mp_obj_t function, bool is_exclusive);
bool is_job_holding(void);
// Runs the job, and blocks through its sleeps for up to `ms`. Returns whether it has ended.
bool join_job(mp_int_t ms);
void cancel_job(void);
// Called at a branch when the fuel is used up. Returns true if the VM must return now.
bool suspend_if_due(mp_code_state_t *frame);
// Called in the long loops of C code. Raises RuntimeError if the pod has not returned to its node for too
// long.
void note_c_step(void);
// Waits for a time, or until a handler has run if `is_wakeable`. A negative time is endless.
void pod_sleep(mp_int_t ms, bool is_wakeable);
void wake_threads(void);
void mark_threads(void);
void reset_schedule(void);

extern int64_t timer_due_ms;
extern uint8_t slice_number;
extern bool is_slice_over, may_have_blocked;

// Reading the clock is slow, so the VM does it only when its fuel is used up. A branch takes one unit.
extern int32_t fuel;
enum { FUEL_OF_C_CALL = 16, FUEL_OF_REQUEST = INT32_MIN / 2 };

static inline void request_check(void) {
    fuel = FUEL_OF_REQUEST;
}

#endif
