// The exports that a node calls, and the one that compiles on the user's computer.
#include <string.h>

#include "py/builtin.h"
#include "py/compile.h"
#include "py/cstack.h"
#include "py/gc.h"
#include "py/objfun.h"
#include "py/objstr.h"
#include "py/persistentcode.h"

#include "drivers/idle.h"
#include "port.h"

extern char __heap_base, __stack_high;

enum {
    PAGE_BYTES = 65536,
    // Long enough that most programs register their handlers before they get their first request.
    FIRST_SLICE_MS = 2000,
    // An event waits so long for a subscription that the program has yet to register.
    EVENT_WAIT_MS = 2000,
    EVENT_POLL_MS = 10,
    // As in _async_routes.py. A migration waits only 10 s for a request.
    ROUTE_WAIT_MS = 8000,
    REPL_ID_CHARS = 8,
    // The node's write limit allows the largest saved state within 30 s.
    SAVE_RETRY_MS = 500,
    SAVE_ATTEMPTS = 70,
};

// A program's files run in this order, with the same variables. Only the last one must exist.
enum { STAGE_MIGRATION, STAGE_BOOT, STAGE_MAIN };
static const char *const stage_paths[] = {"__migration__.mpy", "__boot__.mpy", "main.mpy"};

MP_REGISTER_ROOT_POINTER(char *inbox);

uint8_t running_flags;
bool is_route_waiting;
static uint32_t memory_end;
static char program_id[PROGRAM_ID_CHARS], repl_id[REPL_ID_CHARS];
static uint16_t files_checked_ms = -TICK_MS; // the clock's low bits
static uint8_t stage;
// Whether the last call has let the node skip ticks, and whether the last hook has only read a driver's
// state.
static bool is_resting, has_only_read;

// What an uncaught exception does, unless it is SystemExit.
typedef enum { IS_LOGGED, IS_COUNTED, IS_FATAL } Severity;

// The build has made each function store its live pointers on the C stack: see
// kube32/python/builder/roots.py.
__attribute__((noinline, export_name("py_collect"))) void gc_collect(void) {
    void *volatile bottom = NULL;
    gc_collect_start();
    gc_collect_root((void **)&bottom, (MP_STATE_THREAD(stack_top) - (char *)&bottom) / sizeof(void *));
    mark_threads();
    gc_collect_end();
    release_loaded_bytes();
    close_dropped_files(false);
    close_dropped_sockets(false);
    fuel -= FUEL_OF_C_CALL * 16;
}

// The build replaces each call of this with the stack pointer.
__attribute__((noinline, export_name("py_get_stack"))) char *get_stack(void) {
    char *volatile unknown = NULL;
    return unknown;
}

// The build adds a call of this to each recursion that MicroPython does not check: see builder/_recursion.py.
__attribute__((noinline, export_name("py_check_stack"))) void check_stack(void) {
    if ((size_t)(MP_STATE_THREAD(stack_top) - get_stack()) >= MP_STATE_THREAD(stack_limit)) {
        mp_raise_recursion_depth();
    }
}

// MicroPython calls this at each step of an iterator, of a sort and of printing.
__attribute__((always_inline)) void mp_cstack_check(void) {
    check_stack();
    note_c_step();
}

void nlr_jump_fail(void *exception) {
    (void)exception;
    __builtin_trap();
}

static void start_vm(char *stack_top, size_t stack_bytes, char *heap, char *heap_end) {
    const size_t frame_bytes = 512 + MAX(2048, (heap_end - heap) / 32 & ~15);
    memset(&mp_state_ctx, 0, sizeof mp_state_ctx);
    mp_cstack_init_with_top(stack_top, stack_bytes);
    mp_pystack_init(heap, heap + frame_bytes);
    gc_init(heap + frame_bytes, heap_end);
    forget_interned();
    mp_init();
}

void log_text(mp_rom_error_text_t format, uintptr_t value) {
    char text[MP_MAX_UNCOMPRESSED_TEXT_LEN];
    mp_decompress_rom_string((byte *)text, format);
    mp_printf(&mp_plat_print, text, value);
}

static bool guarded(void (*work)(const void *), const void *argument, Severity severity);

static void repeat_saves(const void *hook) {
    for (int attempt = 0; attempt < SAVE_ATTEMPTS; attempt++) {
        begin_call(SLICE_MS);
        if (!mp_obj_is_true(mp_call_function_0((mp_obj_t)hook))) {
            return;
        }
        esp32_delay_ms(SAVE_RETRY_MS);
    }
}

// Call it before the program's heap is discarded.
static void finish_saves(void) {
    const mp_obj_t hook = MP_STATE_VM(hooks)[HOOK_UNSAVED];
    if (hook) {
        guarded(repeat_saves, hook, IS_LOGGED);
    }
}

static void exit_pod(int32_t code) {
    finish_saves();
    flush_log();
    if (running_flags & PROGRAM_SURVIVES_ERRORS) {
        log_text(MP_ERROR_TEXT("[python] the program has exited with code %d\n"), code);
        memset(MP_STATE_VM(hooks), 0, sizeof MP_STATE_VM(hooks));
        reset_schedule();
        mp_globals_set(&MP_STATE_VM(dict_main));
    } else {
        k32_exit(code);
    }
}

// The next size above the memory limit that also holds the failed allocation, whose size is in the message.
static uint32_t advised_kib(mp_obj_t error) {
    enum { LEAST_STEP_KIB = 8, PAGE_KIB = PAGE_BYTES / 1024 };
    const mp_obj_t message = mp_obj_exception_get_value(error);
    uint32_t bytes = 0;
    for (const char *at = mp_obj_is_str(message) ? mp_obj_str_get_str(message) : ""; *at; at++) {
        if (unichar_isdigit(*at)) {
            bytes = 10 * bytes + *at - '0';
        }
    }
    const uint32_t step_kib = bytes / 960; // the collector's table and the frames grow with the heap
    return (memory_end / 1024 + MAX(step_kib, LEAST_STEP_KIB) + PAGE_KIB - 1) / PAGE_KIB * PAGE_KIB;
}

void log_exception(mp_obj_t exception) {
    mp_obj_print_exception(&mp_plat_print, exception);
    if (mp_obj_exception_match(exception, MP_OBJ_FROM_PTR(&mp_type_MemoryError))) {
        log_text(MP_ERROR_TEXT("[python] the pod's memory limit is %dKi: "), memory_end / 1024);
        log_text(MP_ERROR_TEXT("raise --memory, or a Device's memory, to %dKi\n"), advised_kib(exception));
    }
}

static void report(mp_obj_t exception, Severity severity) {
    flush_log();
    nlr_buf_t handler;
    int32_t code = 1;
    const bool is_exit = mp_obj_exception_match(exception, MP_OBJ_FROM_PTR(&mp_type_SystemExit));
    if (nlr_push(&handler) == 0) { // printing can run out of memory
        const mp_obj_t value = mp_obj_exception_get_value(exception);
        if (is_exit && (value == mp_const_none || mp_obj_is_small_int(value))) {
            code = value == mp_const_none ? 0 : MP_OBJ_SMALL_INT_VALUE(value);
        } else if (severity == IS_COUNTED && !is_exit) {
            note_failure(exception);
        } else {
            log_exception(exception);
            if (severity == IS_FATAL) {
                show_crash(exception);
            }
        }
        nlr_pop();
    }
    if (is_exit || severity == IS_FATAL) {
        exit_pod(code);
    }
}

// Returns false after an exception.
static bool guarded(void (*work)(const void *), const void *argument, Severity severity) {
    nlr_buf_t handler;
    if (nlr_push(&handler)) {
        report(handler.ret_val, severity);
        return false;
    }
    work(argument);
    nlr_pop();
    collect_new_files();
    return true;
}

// Makes the top level of a file the main thread.
static void load_stage(uint8_t first) {
    stage = first;
    while (stage != STAGE_MAIN && mp_import_stat(stage_paths[stage]) != MP_IMPORT_STAT_FILE) {
        stage++;
    }
    mp_compiled_module_t module;
    module.context = m_new_obj(mp_module_context_t);
    module.context->module.globals = &MP_STATE_VM(dict_main);
    mp_raw_code_load_file(qstr_from_str(stage_paths[stage]), &module);
    start_thread(THREAD_MAIN, mp_make_function_from_proto_fun(module.rc, module.context, NULL));
}

// An exception in boot.py is logged, and main.py still runs.
static void resume_main(const void *unused) {
    (void)unused;
    mp_obj_t exception = run_thread(THREAD_MAIN, MP_OBJ_NULL);
    while (stage != STAGE_MAIN && !is_alive(THREAD_MAIN)) {
        if (exception) {
            if (stage != STAGE_BOOT ||
                mp_obj_exception_match(exception, MP_OBJ_FROM_PTR(&mp_type_SystemExit))) {
                break;
            }
            log_exception(exception);
        }
        load_stage(stage + 1);
        exception = run_thread(THREAD_MAIN, MP_OBJ_NULL);
    }
    if (exception) {
        nlr_raise(exception);
    }
    if (!is_alive(THREAD_MAIN)) {
        flush_log();
        if (running_flags & PROGRAM_EXITS_AT_END) {
            exit_pod(0);
        }
    }
}

static void resume_job(const void *unused) {
    (void)unused;
    const mp_obj_t exception = run_thread(THREAD_JOB, MP_OBJ_NULL);
    if (!is_alive(THREAD_JOB)) {
        wake_threads();
    }
    if (exception) {
        nlr_raise(exception);
    }
}

static void start_main(const void *unused) {
    static const char setting[] = "CONFIG_CALLBACKS_WAIT";
    char first = 0;
    k32_env_get(setting, sizeof setting - 1, &first, 1);
    do_callbacks_wait = first == 't';
    const unsigned header = program_flags();
    running_flags = header;
    begin_start(header);
    erase_crash();
    repl_archive_at = 0;
    load_stage(STAGE_MIGRATION);
    resume_main(unused);
}

static void replace_heap(void) {
    start_vm(&__stack_high, (uintptr_t)&__stack_high, &__heap_base, (char *)NULL + memory_end);
}

static void start_program(void) {
    close_dropped_files(true);
    close_dropped_sockets(true);
    replace_heap_keeping_output(replace_heap);
    reset_schedule();
    begin_call(FIRST_SLICE_MS);
    guarded(start_main, NULL, IS_FATAL);
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    uint32_t used;
    k32_mem_stats(&used, &memory_end);
    const size_t pages = (memory_end + PAGE_BYTES - 1) / PAGE_BYTES;
    if (pages > 1 && __builtin_wasm_memory_grow(0, pages - 1) == SIZE_MAX) {
        memory_end = used;
    }
    read_file_start(REPL_FILE, repl_id, sizeof repl_id); // input for an earlier run is not repeated
    read_file_start(PROGRAM_FILE, program_id, sizeof program_id);
    if (!program_id[0]) {
        log_text(MP_ERROR_TEXT("[python] this pod has no program: deploy one with kube32-cli deploy\n"), 0);
        return 1;
    }
    start_program();
    return 0;
}

K32_EXPORT("k32_alloc") char *k32_alloc(uint32_t size) {
    MP_STATE_VM(inbox) = NULL;
    MP_STATE_VM(inbox) = gc_alloc(size + 1, 0);
    if (!MP_STATE_VM(inbox)) {
        log_text(MP_ERROR_TEXT("MemoryError: no memory for a request or event of %u bytes\n"), size);
    }
    return MP_STATE_VM(inbox);
}

typedef struct {
    uint32_t hook;
    const char *head, *body;
    size_t head_length, body_length;
} Message;

static int64_t run_due(void);

static void respond(int32_t status, mp_rom_error_text_t line) {
    static const char type[] = "text/plain; charset=utf-8";
    char text[MP_MAX_UNCOMPRESSED_TEXT_LEN]; // a compressed text takes no heap
    mp_decompress_rom_string((byte *)text, line);
    k32_resp_begin(status, type, sizeof type - 1);
    k32_resp_write(text, strlen(text));
}

// For a request that no route takes. A client would take 404 or 405 as final.
static void refuse(int32_t status, mp_rom_error_text_t line) {
    static const char header[] = "Retry-After";
    if (is_declaring(HOOK_REQUEST)) {
        k32_resp_header(header, sizeof header - 1, "1", 1);
        status = 503;
        line = MP_ERROR_TEXT("The program is starting\n");
    }
    respond(status, line);
}

// Lets a starting program run until the deadline. Returns whether it has registered another subscription.
static bool await_subscription(int64_t deadline_ms) {
    const uint8_t before = undeclared[HOOK_EVENT];
    while (is_declaring(HOOK_EVENT) && MAX(k32_time_ms(), due_ms(THREAD_MAIN)) < deadline_ms) {
        run_due();
        if (undeclared[HOOK_EVENT] != before) {
            begin_call(SLICE_MS);
            return true;
        }
        esp32_delay_ms(EVENT_POLL_MS);
    }
    return false;
}

// Runs the rest of the program until the task of an async route has extended the list, whose first item
// responds.
static void await_route(const mp_obj_list_t *outcome) {
    const int64_t deadline_ms = k32_time_ms() + ROUTE_WAIT_MS;
    is_route_waiting = true;
    wake_threads();
    for (;;) {
        const int64_t due = run_due(), now = k32_time_ms();
        if (outcome->len > 1 || now >= deadline_ms) {
            break;
        }
        if (due > now) {
            block_without_callbacks(EVENT_POLL_MS);
        }
    }
    is_route_waiting = false;
    begin_call(SLICE_MS);
    mp_call_function_0(outcome->items[0]);
}

// The body reuses the buffer, because a large request would not fit twice. A hook returns 404 if no handler
// takes the message, and 405 if a route has its path but not its method. For an async route it returns a
// list. The hook of kube32.driver returns True for a GET, whose response changes only in a later call.
static void deliver(const void *argument) {
    const Message *message = argument;
    const mp_obj_t head = mp_obj_new_bytes((const byte *)message->head, message->head_length);
    vstr_t body = {
        .alloc = gc_nbytes(MP_STATE_VM(inbox)), .len = message->body_length, .buf = MP_STATE_VM(inbox)};
    memmove(body.buf, message->body, body.len);
    MP_STATE_VM(inbox) = NULL;
    const mp_obj_t content = mp_obj_new_bytes_from_vstr(&body), not_found = MP_OBJ_NEW_SMALL_INT(404);
    const int64_t deadline_ms = k32_time_ms() + EVENT_WAIT_MS;
    const bool is_event = message->hook == HOOK_EVENT;
    mp_obj_t result;
    do {
        const mp_obj_t hook = MP_STATE_VM(hooks)[message->hook];
        result = hook ? mp_call_function_2(hook, head, content) : not_found;
    } while (is_event && result == not_found && await_subscription(deadline_ms));
    has_only_read = result == mp_const_true;
    if (!is_event && result == not_found) {
        refuse(404, MP_ERROR_TEXT("Not Found\n"));
    } else if (result == MP_OBJ_NEW_SMALL_INT(405)) {
        refuse(405, MP_ERROR_TEXT("Method Not Allowed\n"));
    } else if (mp_obj_is_exact_type(result, &mp_type_list)) {
        await_route(MP_OBJ_TO_PTR(result));
    }
}

static void call_hook(const void *hook) {
    mp_call_function_0((mp_obj_t)hook);
}

static bool run_handler(void (*work)(const void *), const void *argument) {
    is_resting = has_only_read = false;
    begin_call(SLICE_MS);
    const bool is_ok = guarded(work, argument, IS_COUNTED);
    wake_threads();
    return is_ok;
}

// When the next thread, timer or output is due.
__attribute__((noinline)) static int64_t next_due_ms(void) {
    const int64_t timers_due_ms = MIN(timer_due_ms[TIMER_HANDLER], timer_due_ms[TIMER_CALLBACK]);
    const int64_t driver_ms = driver_due_ms(), own_due_ms = MIN(driver_ms, due_ms(THREAD_JOB));
    const int64_t others_due_ms = is_job_holding() ? NEVER : MIN(due_ms(THREAD_MAIN), timers_due_ms);
    return MIN(others_due_ms, own_due_ms);
}

// Lets the node skip the ticks in which nothing is due. The early ticks begin one interval before `due`.
__attribute__((noinline)) static void rest(int64_t due, int64_t now) {
    const int32_t left_ms = due <= now ? 0 : MIN(due - now, LONGEST_REST_MS);
    const int32_t summary_ms = summary_left_ms();
    int32_t rest_ms = left_ms < TICK_MS ? left_ms : left_ms - (TICK_MS - 1);
    rest_ms = MIN(rest_ms, MIN(expiry_left_ms, summary_ms));
    idle_until((uint32_t)now + rest_ms);
    is_resting = true;
}

// A request ends the rest, and cannot ask for early ticks.
static void resume_rest(void) {
    const int64_t due = next_due_ms(), now = k32_time_ms();
    if (due >= now + TICK_MS) {
        rest(due, now);
    }
}

K32_EXPORT("k32_handle") int32_t k32_handle(const char *request, uint32_t length) {
    if (has_missed_limit()) { // otherwise a new "on" would hide that the output was off
        run_handler(tick_outputs, NULL);
    }
    const bool was_resting = is_resting;
    size_t at = 0;
    while (at < length && !(request[at] == '\n' && request[at + 1] == '\n')) {
        at++;
    }
    const size_t body_at = MIN(at + 2, length);
    const Message message = {HOOK_REQUEST, request, request + body_at, at, length - body_at};
    if (!MP_STATE_VM(hooks)[HOOK_REQUEST]) {
        refuse(404, MP_ERROR_TEXT("The program has no @route\n"));
    } else if (!run_handler(deliver, &message)) {
        respond(500, MP_ERROR_TEXT("Internal Server Error\n"));
    } else if (was_resting && has_only_read) {
        resume_rest();
    }
    k32_resp_end();
    return 0;
}

K32_EXPORT("k32_event")
int32_t k32_event(const char *topic, uint32_t topic_length, const char *payload, uint32_t length) {
    if (MP_STATE_VM(hooks)[HOOK_EVENT] || is_declaring(HOOK_EVENT)) {
        run_handler(deliver, &(Message){HOOK_EVENT, topic, payload, topic_length, length});
    }
    return 0;
}

K32_EXPORT("k32_restored") int32_t k32_restored(void) {
    reseed_random();
    if (MP_STATE_VM(hooks)[HOOK_RESTORED]) {
        run_handler(call_hook, MP_STATE_VM(hooks)[HOOK_RESTORED]);
    }
    return 0;
}

K32_EXPORT("k32_stop") int32_t k32_stop(void) {
    finish_saves();
    guarded(save_driver_levels, NULL, IS_LOGGED);
    flush_log();
    return 0;
}

static void evaluate_input(const void *unused) {
    (void)unused;
    const mp_obj_t repl = mp_import_name(MP_QSTR__repl, mp_const_none, MP_OBJ_NEW_SMALL_INT(0));
    mp_call_function_1(mp_load_attr(repl, MP_QSTR_run), MP_OBJ_FROM_PTR(&MP_STATE_VM(dict_main)));
}

// Updates `known` from the start of a file. Returns whether that is new and not empty.
static bool has_changed(const char *path, char *known, size_t size) {
    char now[PROGRAM_ID_CHARS];
    if (!read_file_start(path, now, size) || !now[0] || !memcmp(now, known, size)) {
        return false;
    }
    memcpy(known, now, size);
    return true;
}

// Code arrives only in these two files, which are annotations of the pod.
static void check_files(void) {
    if (has_changed(PROGRAM_FILE, program_id, sizeof program_id)) {
        finish_saves();
        flush_log();
        log_text(MP_ERROR_TEXT("[python] starting program %.8s\n"), (uintptr_t)program_id);
        start_program();
    }
    if (has_changed(REPL_FILE, repl_id, sizeof repl_id)) {
        begin_call(SLICE_MS);
        guarded(evaluate_input, NULL, IS_LOGGED);
        wake_threads();
        flush_log();
        log_text(MP_ERROR_TEXT("[python] end of input %.8s\n"), (uintptr_t)repl_id);
    }
}

static void summarize(const void *unused) {
    (void)unused;
    fuel = INT16_MAX; // this is outside of any time slice
    summarize_failures();
}

static void resume_if_due(ThreadId thread, int64_t now) {
    if (now >= due_ms(thread)) {
        begin_call(SLICE_MS);
        guarded(thread == THREAD_MAIN ? resume_main : resume_job, NULL,
                thread == THREAD_MAIN ? IS_FATAL : IS_COUNTED);
    }
}

static void call_callbacks(const void *unused) {
    (void)unused;
    run_callbacks(false);
}

static void tick_callbacks(void) {
    if (has_callbacks()) {
        begin_call(SLICE_MS);
        guarded(call_callbacks, NULL, IS_COUNTED);
    }
}

// Runs the threads, timers and callbacks that are due. Returns when the next is.
static int64_t run_due(void) {
    const int64_t now = k32_time_ms();
    if (uses_sockets()) { // the node does not say which socket has caused an early tick
        wake_threads();
    }
    if (now >= driver_due_ms()) {
        run_handler(tick_driver, NULL);
    }
    tick_callbacks();
    resume_if_due(THREAD_JOB, now);
    const bool is_held = is_job_holding();
    if (!is_held && now >= timer_due_ms[TIMER_HANDLER]) {
        timer_due_ms[TIMER_HANDLER] = NEVER;
        timer_needs_tick = false;
        run_handler(call_hook, MP_STATE_VM(hooks)[HOOK_TIMER]);
    }
    if (!is_held) {
        resume_if_due(THREAD_MAIN, now);
        resume_if_due(THREAD_JOB, 0); // one that has just been spawned
    }
    tick_callbacks(); // those that have waited for the code above
    return next_due_ms();
}

K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t unused) {
    (void)unused;
    const uint16_t now = k32_time_ms();
    const bool checks_files = (uint16_t)(now - files_checked_ms) >= TICK_MS / 2;
    if (checks_files) {
        files_checked_ms = now;
        flush_old_line(0);
        check_files();
        look_for_new_guards();
        guarded(summarize, NULL, IS_LOGGED);
    }
    const int64_t due = run_due(), end = k32_time_ms();
    // A tick that has not checked the files may have come for them. Each tick also ends a wait for sockets.
    const bool awaits_sockets = uses_sockets() && has_wakeable_thread();
    is_resting = false;
    if (checks_files && !awaits_sockets && !has_unfinished_line()) {
        rest(due, end);
    }
    return due < end + TICK_MS;
}

// The build replaces this body with one that sets the stack pointer.
__attribute__((noinline, export_name("py_set_stack"))) void set_stack(char *top) {
    __asm__ volatile("" : : "r"(top) : "memory");
}

static void write_output(void *unused, const char *data, size_t length) {
    (void)unused;
    k32_resp_write(data, length);
}

static void compile_source(const void *argument) {
    const Message *file = argument;
    const qstr name = qstr_from_strn(file->head, file->head_length);
    mp_parse_tree_t tree =
        mp_parse(mp_lexer_new_from_str_len(name, file->body, file->body_length, 0), MP_PARSE_FILE_INPUT);
    mp_compiled_module_t module;
    module.context = m_new_obj(mp_module_context_t);
    mp_compile_to_raw_code(&tree, name, false, &module);
    mp_raw_code_save(&module, &(mp_print_t){NULL, write_output});
}

// Writes the compiled file with k32_resp_write, or logs the error and returns 1. The caller has placed a
// stack between `name` and `heap`.
K32_EXPORT("py_compile")
int32_t py_compile(char *name, size_t name_length, size_t source_length, char *heap, char *heap_end,
                   uint32_t optimization) {
    const char *source = name + name_length;
    start_vm(heap, heap - source - source_length, heap, heap_end);
    MP_STATE_VM(mp_optimise_value) = optimization;
    return !guarded(compile_source, &(Message){0, name, source, name_length, source_length}, IS_LOGGED);
}
