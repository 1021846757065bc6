// What the files of the port share.
#ifndef PORT_H
#define PORT_H

#include "py/bc.h"
#include "py/runtime.h"
#include "runtime/k32_app_abi.h"

// What the library registers with _k32.hook.
enum {
    HOOK_REQUEST,
    HOOK_EVENT,
    HOOK_TIMER,
    HOOK_RESTORED,
    HOOK_PIN_HANDLERS, // a dict of (handler, Pin, trigger) by pin number
    HOOK_PIN_RESULT,   // gets a coroutine that a pin's handler has returned
    HOOK_EDGE_SOURCE,  // replaces k32_edges_read while the library also needs the edges
    HOOK_MACHINE_TIMER,
    HOOK_UNSAVED, // repeats the saves that the node's write limit has refused, and returns whether any is
                  // left
    HOOK_COUNT,
};

// A program starts with its identity, in base64. The byte at PROGRAM_FLAGS_AT, decoded, has the flags.
// The next two count the routes and the subscriptions in its code.
enum { PROGRAM_ID_CHARS = 16, PROGRAM_HEADER_BYTES = 12, PROGRAM_FLAGS_AT = 9 };
enum {
    PROGRAM_EXITS_AT_END = 1,
    PROGRAM_SURVIVES_ERRORS = 2,
    PROGRAM_MAPS_FILES = 4,
    PROGRAM_HAS_SCREEN = 8,
    PROGRAM_OWNS_SCREEN = 16,
};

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
// The three bytes from PROGRAM_FLAGS_AT on, the first one lowest.
unsigned program_flags(void);
// For the URL of a Device of the program's project, a bit of its own. 0 for any other, or if no file is free.
uint32_t device_bit(const char *url);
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

// --- loading.c

// During an import, returns to the heap the part of the module's file that the loader has read.
void release_loaded_bytes(void);

// --- pod.c

extern uint8_t running_flags;
// Whether the threads run below a request, which waits for the task of an async route.
extern bool is_route_waiting;
// Prints a format with at most one value. Unlike a literal, it takes no heap in the flat runtime.
void log_text(mp_rom_error_text_t format, uintptr_t value);
void log_exception(mp_obj_t exception);

// --- starts.c

// The routes and the subscriptions that the program has yet to register, by their hook.
enum { DECLARED_HOOKS = HOOK_EVENT + 1 };
extern uint8_t undeclared[DECLARED_HOOKS];
// `header` is from program_flags.
void begin_start(uint32_t header);
// Whether the program may still register something that its code declares for this hook.
bool is_declaring(uint32_t hook);
extern const mp_obj_fun_builtin_fixed_t wait_for_device_obj, device_error_obj;

// --- crash_screen.c

// Whether the running code has drawn something, or has got a key.
extern bool has_interacted;
void show_crash(mp_obj_t exception);
// A node keeps the picture when a container restarts.
void erase_crash(void);

// --- failures.c

// Prints the file, the line and the start of the message, as one line.
void print_briefly(const mp_print_t *print, mp_obj_t exception);
void note_failure(mp_obj_t exception);
// Logs the last failure again, if that is due.
void summarize_failures(void);
// The time until that function has work, which is at most LONGEST_REST_MS.
int32_t summary_left_ms(void);

// --- driver.c

enum { TICK_MS = 100 }; // as in model/python_pods.py
int64_t driver_due_ms(void);
// That function sets this to the time until a hold, a verdict or the wait for an interlock expires.
extern int32_t expiry_left_ms;
enum { LONGEST_REST_MS = 3600000 };
// Makes the driver due if its guards have changed, or if another member's claim can change an output.
void look_for_new_guards(void);
// Whether the node has ended a time limit on a pin, and the driver has not yet noticed that.
bool has_missed_limit(void);
// Brings the outputs up to date and publishes their changes.
void tick_outputs(const void *unused);
// Does the same, and runs the library's tick if that is due.
void tick_driver(const void *unused);
// Saves the levels of outputs that have met the node's write limit.
void save_driver_levels(const void *unused);
// Calls `replace`, and copies the main output to the new heap, so that its block outlasts a reload.
void replace_heap_keeping_output(void (*replace)(void));

// --- host.c

// Raises the OSError for a host function's result.
NORETURN void raise_host_error(int32_t result, qstr grant, size_t count, const mp_obj_t *arguments);

// --- callbacks.c

// The timers of kube32 are handlers, like routes. Those of machine are callbacks, like the functions of pins.
typedef enum { TIMER_HANDLER, TIMER_CALLBACK, TIMER_KINDS } TimerKind;
extern int64_t timer_due_ms[TIMER_KINDS];
// A handler without a delay waits for a tick, so that the program has finished its set-up.
extern bool timer_needs_tick;

// No callback starts while one runs, or after disable_irq.
extern bool is_in_callback, is_irq_disabled;
// Whether callbacks interrupt only the main program, and wait for handlers and for a driver's reading.
extern bool do_callbacks_wait;
// Whether a callback or a timer runs on top of other code.
extern bool is_interrupted;
// The running code is not interrupted before this time, which each sleep renews.
extern int64_t protected_until_ms;

// Whether the program has used a timer or an edge.
bool has_callbacks(void);
// Runs the callbacks that are due, and logs their exceptions. Returns false if none can run here.
bool run_callbacks(bool includes_timer_handlers);

// --- pins.c

// Calls the handler of the oldest edge. Returns false if there is no edge.
bool handle_edge(void);
// Ends the replay of an edge's time and levels.
void end_replay(void);
// Stores the time of the edge, if that is being replayed.
bool take_replayed_time(int64_t *us);
void reset_pins(void);
extern const mp_obj_type_t pin_method_type;
// `level` is MP_OBJ_NULL for a read.
mp_obj_t pin_value(mp_obj_t pin, mp_obj_t level);
// Pin.off, Pin.on and Pin.value.
enum { PIN_OFF, PIN_ON, PIN_VALUE, PIN_METHODS };
extern const mp_obj_base_t pin_methods[PIN_METHODS];

// --- random.c

// Gives a restored pod a sequence of its own, unless the program has chosen one.
void reseed_random(void);

// --- streams.c

void flush_log(void);
// Logs an unfinished line that would be too old after a wait of this length.
void flush_old_line(int32_t wait_ms);
bool has_unfinished_line(void);
// Closes the files whose objects a collection has just freed, or all of them.
void close_dropped_files(bool is_heap_gone);
// Before the pod waits: closes the files that the program has opened and dropped since the last call.
void collect_new_files(void);

// --- sockets.c

extern const mp_obj_fun_builtin_var_t net_obj;
bool uses_sockets(void);
// As close_dropped_files.
void close_dropped_sockets(bool is_heap_gone);

// --- schedule.c

typedef enum { THREAD_MAIN, THREAD_JOB, THREAD_COUNT } ThreadId;
enum { SLICE_MS = 100 };
#define NEVER INT64_MAX

// Starts the time slice of a call from the node.
void begin_call(uint32_t slice_ms);
// Keeps the code from being interrupted in the next few milliseconds. It works only a few times in a row.
void extend_slice(void);
// The function is called when the thread first runs.
void start_thread(ThreadId id, mp_obj_t function);
// Runs a thread until it suspends or ends. Returns the exception that ended it, or MP_OBJ_NULL.
mp_obj_t run_thread(ThreadId id, mp_obj_t injected);
bool is_alive(ThreadId id);
int64_t due_ms(ThreadId id);
bool is_in_main(void);
// 1 for the main program and 2 for the job, negated if it cannot be suspended here. 0 for a handler or
// callback.
int32_t describe_caller(void);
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
void block_without_callbacks(mp_int_t ms);
// Waits for a time, or until a handler has run if `is_wakeable`. A negative time is endless.
void pod_sleep(mp_int_t ms, bool is_wakeable);
// Waits until a socket may have become ready, but at most for a time. A negative time is endless.
void wait_for_sockets(mp_int_t ms);
// Whether wake_threads would end the wait of a thread.
bool has_wakeable_thread(void);
// The same for an HTTP call that has given K32_ERR_AGAIN.
void wait_for_call(uint32_t id);
void wake_threads(void);
void mark_threads(void);
void reset_schedule(void);

extern uint8_t slice_number;
extern bool is_slice_over, may_have_blocked;

// Reading the clock is slow, so the VM does it only when its fuel is used up. A branch takes one unit.
extern int32_t fuel;
enum { FUEL_OF_C_CALL = 16, FUEL_OF_REQUEST = INT32_MIN / 2 };

static inline void request_check(void) {
    fuel = FUEL_OF_REQUEST;
}

#endif
