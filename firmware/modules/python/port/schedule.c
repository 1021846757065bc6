// Suspends the main program, so that the node can call the pod's handlers and migrate it. A second thread,
// the job, does the same for a driver's reading.
//
// A thread can be suspended only while all its frames are Python frames. Below a C function, such as
// `sorted` or `exec`, a sleep blocks instead.
#include "py/gc.h"

#include "calls.h"

enum {
    // The node cannot resume a pod sooner, so a shorter sleep blocks.
    SHORTEST_SUSPENSION_MS = 10,
    // Code that cannot be suspended gets an exception after so much CPU time, and some more to handle it.
    UNSUSPENDED_LIMIT_MS = 10000,
    CLEANUP_MS = 1000,
    // A longer time between two checks does not count as CPU time if a blocking call lies in it.
    LONGEST_CHECK_GAP_MS = 250,
    // The node itself may have been paused, so no gap counts for more.
    LONGEST_STEP_MS = 2000,
    // The fuel between two checks adapts, so that they are about this far apart.
    CHECK_GAP_MS = 4,
    LEAST_FUEL = 32,
    MOST_FUEL = 2048,
    EXTENSION_MS = 20,
    MOST_EXTENSIONS = 4,
    // Slow writes get no further extension beyond this sum, because rules wait only 2 s for a response.
    LONGEST_OVERRUN_MS = 750,
    // A blocking sleep looks for due callbacks this often.
    CALLBACK_POLL_MS = 2,
    // The node's early tick ends this wait for an HTTP call, unless the call has been postponed.
    CALL_POLL_MS = 250,
    JOB_STACK_BYTES = 1536,
};

// The part of MicroPython's state that each thread has for itself.
typedef struct {
    uint8_t *stack_start, *stack_end, *stack_top;
    mp_obj_dict_t *globals, *locals;
    Call *call;
} Context;

typedef struct {
    Context context; // while the thread runs, that of the code which resumed it
    mp_code_state_t *first_frame, *suspended_frame;
    const nlr_buf_t *handler;
    mp_obj_t function; // until the thread has its first frame
    int64_t due_ms;
    int64_t sleep_end_us;       // up to a millisecond after `due_ms`, or 0
    int64_t protected_until_ms; // 0 unless its time slice has ended while it was computing
    bool is_sleeping, is_wakeable;
} Thread;

int32_t fuel;
uint8_t slice_number;
bool is_slice_over, may_have_blocked;

static Thread threads[THREAD_COUNT], *running;
static int64_t slice_end_ms, checked_ms;
static uint32_t computed_ms, reported_block_ms, extensions, overrun_ms;
static uint16_t full_fuel;
static bool has_wake_up, is_job_exclusive;

void reset_schedule(void) {
    __builtin_memset(threads, 0, sizeof threads);
    running = NULL;
    current_call = NULL;
    timer_due_ms[TIMER_HANDLER] = timer_due_ms[TIMER_CALLBACK] = NEVER;
    is_irq_disabled = timer_needs_tick = false;
    reset_pins();
    reported_block_ms = 0;
    has_wake_up = false;
}

void mark_threads(void) {
    const Context *other = &threads[THREAD_JOB].context;
    gc_collect_root((void **)threads, sizeof threads / sizeof(void *));
    gc_collect_root((void **)other->stack_start, (other->stack_top - other->stack_start) / sizeof(void *));
    gc_collect_root((void **)&MP_STATE_THREAD(pystack_start), 1); // the job's stack is in the heap
}

void begin_call(uint32_t slice_ms) {
    checked_ms = k32_time_ms();
    slice_end_ms = checked_ms + slice_ms;
    slice_number++;
    has_interacted = false;
    computed_ms = extensions = overrun_ms = 0;
    fuel = full_fuel = LEAST_FUEL;
    is_slice_over = is_in_callback = is_interrupted = false;
    protected_until_ms = checked_ms + SLICE_MS;
}

void extend_slice(void) {
    const int64_t end = k32_time_ms() + EXTENSION_MS;
    const bool is_over = end > slice_end_ms;
    if (is_over) {
        extensions++;
        overrun_ms += end - slice_end_ms;
    }
    const bool is_short = extensions <= MOST_EXTENSIONS && overrun_ms <= LONGEST_OVERRUN_MS;
    const bool is_extended = is_over && (extensions == 1 || is_short);
    const bool had_callbacks = checked_ms >= protected_until_ms + EXTENSION_MS;
    if (is_extended) {
        slice_end_ms = end;
    }
    if (is_extended || had_callbacks) {
        protected_until_ms = MAX(protected_until_ms, end);
    }
}

bool is_in_main(void) {
    return running == &threads[THREAD_MAIN] && !is_interrupted;
}

void drop_handlers(void) {
    while (MP_STATE_THREAD(nlr_top)->prev && !(running && MP_STATE_THREAD(nlr_top) == running->handler)) {
        nlr_pop();
    }
}

// Each activation of the VM pushes one handler.
static bool can_suspend(void) {
    return running && MP_STATE_THREAD(nlr_top)->prev == running->handler;
}

int32_t describe_caller(void) {
    const int32_t number = running && !is_interrupted ? running - threads + 1 : 0;
    return can_suspend() ? number : -number;
}

// An import or a step of a generator that began in this slice gets another one, so that handlers rarely see a
// module that is half imported, and a short step of a task is never interrupted.
static bool should_finish_call(void) {
    for (const Call *call = current_call; call; call = call->outer) {
        if (call->kind >= CALL_IMPORT && call->slice == slice_number) {
            return checked_ms < slice_end_ms + SLICE_MS;
        }
    }
    return false;
}

// Whether an import or a step of a generator began less than a time slice ago, counted from its first check.
static bool is_in_short_step(void) {
    enum { IS_LONG = 2 }; // times are stored as odd numbers
    const uint16_t now = checked_ms | 1;
    bool is_short = false;
    for (Call *call = current_call; call; call = call->outer) {
        if (call->kind < CALL_IMPORT || call->seen_ms == IS_LONG) {
            continue;
        }
        if (!call->seen_ms) {
            call->seen_ms = now;
        }
        if ((uint16_t)(now - call->seen_ms) > SLICE_MS) {
            call->seen_ms = IS_LONG;
        } else {
            is_short = true;
        }
    }
    return is_short;
}

static void read_clock(void) {
    const int64_t now = k32_time_ms();
    const uint32_t gap = now - checked_ms;
    checked_ms = now;
    computed_ms += may_have_blocked && gap > LONGEST_CHECK_GAP_MS ? 0 : MIN(gap, LONGEST_STEP_MS);
    may_have_blocked = false;
    if (gap > CHECK_GAP_MS) {
        full_fuel = MAX(LEAST_FUEL, full_fuel * CHECK_GAP_MS / gap);
    } else if (fuel > FUEL_OF_REQUEST) {
        full_fuel = MIN(MOST_FUEL, full_fuel * 2);
    }
    fuel = full_fuel;
    is_slice_over = running && now >= slice_end_ms;
}

static void limit_computing(void) {
    if (computed_ms > UNSUSPENDED_LIMIT_MS) {
        computed_ms = UNSUSPENDED_LIMIT_MS - CLEANUP_MS;
        mp_raise_msg(&mp_type_RuntimeError,
                     MP_ERROR_TEXT("this code cannot be suspended, and has run for 10 s"));
    }
}

void note_c_step(void) {
    static uint8_t steps;
    fuel--;
    if (++steps == 0 && fuel < 0) {
        read_clock();
        if (is_slice_over || (running && running->is_sleeping)) {
            request_check();
        }
        limit_computing();
    }
}

bool suspend_if_due(mp_code_state_t *frame) {
    if (!running || !running->is_sleeping) {
        read_clock();
        if (!is_in_short_step() && checked_ms >= protected_until_ms) {
            run_callbacks(false);
        }
        if (!is_slice_over || !can_suspend() || should_finish_call()) {
            limit_computing();
            return false;
        }
        running->due_ms = checked_ms;
        running->protected_until_ms = protected_until_ms;
    }
    running->is_sleeping = false;
    running->suspended_frame = frame;
    return true;
}

#define SWAP(a, b)                                                                                           \
    do {                                                                                                     \
        void *const kept = (a);                                                                              \
        (a) = (b);                                                                                           \
        (b) = kept;                                                                                          \
    } while (0)

// Handlers put their frames above those of the main program, so only the job has a stack of its own.
static void switch_context(Context *context) {
    if (context->stack_start) {
        SWAP(context->stack_start, MP_STATE_THREAD(pystack_start));
        SWAP(context->stack_end, MP_STATE_THREAD(pystack_end));
        SWAP(context->stack_top, MP_STATE_THREAD(pystack_cur));
    }
    SWAP(context->globals, MP_STATE_THREAD(dict_globals));
    SWAP(context->locals, MP_STATE_THREAD(dict_locals));
    SWAP(context->call, current_call);
}

bool is_alive(ThreadId id) {
    return threads[id].function || threads[id].first_frame;
}

bool is_job_holding(void) {
    return is_job_exclusive && is_alive(THREAD_JOB);
}

int64_t due_ms(ThreadId id) {
    return is_alive(id) ? threads[id].due_ms : NEVER;
}

void start_thread(ThreadId id, mp_obj_t function) {
    Thread *thread = &threads[id];
    thread->context.globals = thread->context.locals = &MP_STATE_VM(dict_main);
    thread->context.call = NULL;
    thread->function = function;
    thread->due_ms = 0;
}

bool spawn(mp_obj_t function, bool is_exclusive) {
    Context *context = &threads[THREAD_JOB].context;
    if (is_alive(THREAD_JOB)) {
        return false;
    }
    if (!context->stack_start) {
        context->stack_start = context->stack_top = m_new(uint8_t, JOB_STACK_BYTES);
        context->stack_end = context->stack_start + JOB_STACK_BYTES;
    }
    is_job_exclusive = is_exclusive;
    start_thread(THREAD_JOB, function);
    return true;
}

// Returns the exception that has ended the thread, or MP_OBJ_NULL.
static mp_obj_t continue_thread(Thread *thread, mp_obj_t injected) {
    mp_code_state_t *frame = thread->suspended_frame;
    thread->suspended_frame = NULL;
    thread->handler = MP_STATE_THREAD(nlr_top);
    if (!frame) {
        frame = thread->first_frame = frame_for(thread->function, MP_OBJ_NULL, 0, 0, NULL);
    }
    if (!frame) {
        mp_call_function_0(thread->function);
        return MP_OBJ_NULL;
    }
    return run_vm(frame, injected, NULL) == MP_VM_RETURN_EXCEPTION ? thread->first_frame->state[0]
                                                                   : MP_OBJ_NULL;
}

// The export lets `kube32-cli test` tell the code that a time slice interrupts from that of handlers.
__attribute__((noinline, export_name("py_thread"))) mp_obj_t run_thread(ThreadId id, mp_obj_t injected) {
    Thread *thread = &threads[id], *outer = running;
    running = thread;
    thread->is_wakeable = false;
    const bool has_slept = thread->due_ms && !injected;
    if (has_slept && esp32_get_time_us() < thread->sleep_end_us) {
        esp32_delay_ms(1);
    }
    thread->sleep_end_us = 0;
    if (thread->protected_until_ms) {
        protected_until_ms = thread->protected_until_ms;
        thread->protected_until_ms = 0;
    }
    switch_context(&thread->context);
    nlr_buf_t handler;
    if (nlr_push(&handler) == 0) {
        handler.ret_val = continue_thread(thread, injected);
        nlr_pop();
    }
    thread->function = MP_OBJ_NULL;
    thread->handler = NULL;
    if (!thread->suspended_frame) { // cleared, so that the stack keeps no garbage alive
        uint8_t *stack = MP_STATE_THREAD(pystack_start);
        __builtin_memset(stack, 0, mp_pystack_limit());
        mp_pystack_free(stack);
        thread->first_frame = NULL;
    }
    switch_context(&thread->context);
    running = outer;
    return handler.ret_val;
}

void block_without_callbacks(mp_int_t ms) {
    request_check();
    flush_old_line(ms);
    const int64_t before = k32_time_ms();
    esp32_delay_ms(ms);
    checked_ms += k32_time_ms() - before;
    if (running) {
        computed_ms = 0;
    }
}

// The timers of kube32 run only where a longer sleep would let them, and not within a short step.
static bool run_callbacks_in_sleep(void) {
    const bool is_about_to_suspend = running && running->is_sleeping;
    return !is_about_to_suspend && run_callbacks(is_in_main() && can_suspend() && !is_in_short_step());
}

static void block_with_callbacks(mp_int_t ms, bool wakeable) {
    const int64_t end_us = esp32_get_time_us() + ms * 1000ll;
    for (;;) {
        const bool polls = run_callbacks_in_sleep();
        if (polls) {
            const int64_t left_ms = (end_us - esp32_get_time_us() + 999) / 1000;
            ms = MIN(ms, left_ms);
        }
        if (ms <= 0 || (wakeable && has_wake_up)) {
            break;
        }
        const mp_int_t step = polls ? MIN(ms, CALLBACK_POLL_MS) : ms;
        block_without_callbacks(step);
        ms -= step; // the clock may have been paused
    }
    protected_until_ms = k32_time_ms() + SLICE_MS;
}

bool join_job(mp_int_t ms) {
    const Thread *job = &threads[THREAD_JOB];
    const int64_t deadline = k32_time_ms() + ms;
    while (is_alive(THREAD_JOB) && !job->handler && ms >= 0 && job->due_ms <= deadline) {
        const int64_t due = job->due_ms, wait = due - k32_time_ms();
        if (wait > 0) {
            block_with_callbacks(wait, false);
        }
        if (due_ms(THREAD_JOB) != due) { // a callback has run the job or ended it
            continue;
        }
        const mp_obj_t exception = run_thread(THREAD_JOB, MP_OBJ_NULL);
        if (exception) {
            nlr_raise(exception);
        }
    }
    return !is_alive(THREAD_JOB);
}

// The exception lets `finally` clauses run. A job that survives it is dropped.
void cancel_job(void) {
    Thread *job = &threads[THREAD_JOB];
    if (job->handler) {
        return;
    }
    if (job->suspended_frame) {
        run_thread(THREAD_JOB, MP_OBJ_FROM_PTR(&mp_type_KeyboardInterrupt));
    }
    job->function = MP_OBJ_NULL;
    job->first_frame = job->suspended_frame = NULL;
    job->context.stack_top = job->context.stack_start;
}

static void block(mp_int_t ms, bool wakeable) {
    if (ms >= SHORTEST_SUSPENSION_MS && (uint32_t)ms / 4 >= reported_block_ms) {
        reported_block_ms = ms;
        log_text(MP_ERROR_TEXT("[python] a sleep of %d ms cannot suspend inside a handler, "), ms);
        log_text(MP_ERROR_TEXT("setter or built-in function, so requests and migration wait for it\n"), 0);
    }
    block_with_callbacks(ms, wakeable);
}

void pod_sleep(mp_int_t ms, bool wakeable) {
    if (wakeable && has_wake_up) {
        has_wake_up = false;
        ms = 0;
    }
    if (can_suspend() && (ms < 0 || ms >= SHORTEST_SUSPENSION_MS)) {
        running->sleep_end_us = esp32_get_time_us() + ms * 1000ll;
        running->due_ms = ms < 0 ? NEVER : k32_time_ms() + ms;
        running->is_sleeping = true;
        running->is_wakeable = wakeable;
    } else if (ms < 0) {
        mp_raise_msg(&mp_type_RuntimeError, MP_ERROR_TEXT("only the main program can wait for a handler"));
    } else {
        block(ms, wakeable);
    }
    request_check();
}

// Each tick wakes the threads. The job also runs below handlers, where no tick comes.
void wait_for_sockets(mp_int_t ms) {
    if (!can_suspend()) {
        ms = MIN((mp_uint_t)ms, CALLBACK_POLL_MS);
    } else if (!is_in_main()) {
        ms = MIN((mp_uint_t)ms, SHORTEST_SUSPENSION_MS);
    }
    pod_sleep(ms, can_suspend());
}

void wait_for_call(uint32_t id) {
    if (can_suspend()) {
        wait_for_sockets(CALL_POLL_MS);
        return;
    }
    const uint32_t ms = run_callbacks(false) || is_alive(THREAD_JOB) ? CALLBACK_POLL_MS : CALL_POLL_MS;
    flush_old_line(ms);
    const int64_t before = k32_time_ms();
    k32_http_wait(id, ms);
    checked_ms += k32_time_ms() - before;
    request_check();
}

bool has_wakeable_thread(void) {
    return threads[THREAD_MAIN].is_wakeable || threads[THREAD_JOB].is_wakeable;
}

// A handler may have scheduled an asyncio task.
void wake_threads(void) {
    has_wake_up = true;
    for (Thread *thread = threads; thread < threads + THREAD_COUNT; thread++) {
        if (thread->is_wakeable) {
            thread->due_ms = 0;
            has_wake_up = false;
        }
    }
}
