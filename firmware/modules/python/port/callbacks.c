// Runs the callbacks of pins and timers on top of the code that is sleeping or computing, so they need no
// suspension.
#include "py/cstack.h"
#include "py/gc.h"

#include "port.h"

enum {
    EDGES_PER_TURN = 128, // further edges bring the next tick forward
    LEAST_FREE_C_STACK_BYTES = 1280,
    LEAST_FREE_FRAME_BYTES = 512,
};

int64_t timer_due_ms[TIMER_KINDS], protected_until_ms;
bool is_in_callback, is_irq_disabled, is_interrupted, timer_needs_tick, do_callbacks_wait;

bool has_callbacks(void) {
    const mp_obj_t *hooks = MP_STATE_VM(hooks);
    return hooks[HOOK_TIMER] || hooks[HOOK_MACHINE_TIMER] || hooks[HOOK_PIN_HANDLERS];
}

// A callback waits rather than fail for lack of stack or heap. Directly below a tick, waiting would not help.
static bool has_resources(void) {
    const bool is_below_tick = !MP_STATE_THREAD(nlr_top)->prev;
    const bool has_c_stack = mp_cstack_usage() + LEAST_FREE_C_STACK_BYTES <= MP_STATE_THREAD(stack_limit);
    const bool has_frames = mp_pystack_usage() + LEAST_FREE_FRAME_BYTES <= mp_pystack_limit();
    return is_below_tick || (has_c_stack && has_frames && !gc_is_locked());
}

static bool must_wait_for_handler(void) {
    const bool is_below_tick = !MP_STATE_THREAD(nlr_top)->prev;
    const bool is_in_handler = !is_below_tick && !is_in_main();
    return do_callbacks_wait && (is_in_handler || is_job_holding());
}

// The interrupted code never gets the exception.
static void report_failure(mp_obj_t exception) {
    if (mp_obj_exception_match(exception, MP_OBJ_FROM_PTR(&mp_type_SystemExit))) {
        drop_handlers();
        nlr_raise(exception);
    }
    nlr_buf_t handler;
    if (nlr_push(&handler) == 0) { // printing can run out of memory
        note_failure(exception);
        nlr_pop();
    }
}

static void run_timers(TimerKind kind, int64_t now) {
    if (now >= timer_due_ms[kind] && !is_job_holding()) {
        timer_due_ms[kind] = NEVER;
        wake_threads();
        mp_call_function_0(MP_STATE_VM(hooks)[kind == TIMER_HANDLER ? HOOK_TIMER : HOOK_MACHINE_TIMER]);
    }
}

__attribute__((noinline)) static void run_due(bool includes_timer_handlers, volatile unsigned *edges_left) {
    const int64_t now = k32_time_ms();
    protected_until_ms = now + SLICE_MS;
    is_in_callback = true;
    run_timers(TIMER_CALLBACK, now);
    while (*edges_left && !is_irq_disabled) {
        --*edges_left;
        if (!handle_edge()) {
            break;
        }
    }
    is_in_callback = false;
    if (includes_timer_handlers && !timer_needs_tick) {
        run_timers(TIMER_HANDLER, now);
    }
}

__attribute__((noinline)) bool run_callbacks(bool includes_timer_handlers) {
    if (!has_callbacks() || is_in_callback || is_irq_disabled || must_wait_for_handler() ||
        !has_resources()) {
        return false;
    }
    const int64_t protected_before = protected_until_ms;
    const bool was_interrupted = is_interrupted;
    is_interrupted = true;
    nlr_buf_t handler;
    volatile unsigned edges_left = EDGES_PER_TURN;
    do {
        if (nlr_push(&handler) == 0) {
            run_due(includes_timer_handlers, &edges_left);
            nlr_pop();
            break;
        }
        end_replay();
        report_failure(handler.ret_val);
    } while (edges_left && --edges_left);
    is_in_callback = false;
    is_interrupted = was_interrupted;
    protected_until_ms = protected_before;
    return true;
}
