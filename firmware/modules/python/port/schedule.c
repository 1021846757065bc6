// Suspends the main program, so that the node can call the pod's handlers and migrate it.
//
// The program can be suspended only while all its frames are Python frames. Below a C function, such as a
// constructor or an import, a sleep blocks instead.
#include "port.h"

enum {
    // The node cannot resume a pod sooner, so a shorter sleep blocks.
    SHORTEST_SUSPENSION_MS = 10,
    // Code that cannot be suspended gets an exception after so much CPU time.
    UNSUSPENDED_LIMIT_MS = 10000,
    // Two checks that are further apart had a blocking call between them.
    LONGEST_CHECK_GAP_MS = 250,
};

MP_REGISTER_ROOT_POINTER(struct _mp_code_state_t *suspended_frame);
MP_REGISTER_ROOT_POINTER(struct _mp_obj_dict_t *suspended_globals);

int64_t main_due_ms, timer_due_ms;
bool is_slice_over;

static nlr_buf_t *main_handler; // set while the main program runs
static mp_code_state_t *main_frame;
static int64_t slice_end_ms, checked_ms;
static uint32_t computed_ms, reported_block_ms;
static bool is_sleeping, is_wakeable, has_wake_up;

void reset_schedule(void) {
    MP_STATE_VM(suspended_frame) = NULL;
    main_due_ms = timer_due_ms = NEVER;
    main_frame = NULL;
    reported_block_ms = 0;
    is_sleeping = is_wakeable = has_wake_up = false;
}

void begin_call(uint32_t slice_ms) {
    checked_ms = k32_time_ms();
    slice_end_ms = checked_ms + slice_ms;
    computed_ms = 0;
    is_slice_over = false;
    main_handler = NULL;
}

// Each activation of the VM pushes one handler.
static bool can_suspend(void) {
    return main_handler && MP_STATE_THREAD(nlr_top)->prev == main_handler;
}

bool suspend_if_due(mp_code_state_t *frame) {
    MP_STATE_THREAD(mp_pending_exception) = MP_OBJ_NULL;
    if (!is_sleeping) {
        const int64_t now = k32_time_ms();
        computed_ms += now - checked_ms > LONGEST_CHECK_GAP_MS ? 0 : now - checked_ms;
        checked_ms = now;
        is_slice_over = main_handler && now >= slice_end_ms;
        if (!is_slice_over || !can_suspend()) {
            if (computed_ms > UNSUSPENDED_LIMIT_MS) {
                mp_raise_msg(&mp_type_RuntimeError,
                             MP_ERROR_TEXT("this code cannot be suspended, and has run for 10 s"));
            }
            return false;
        }
        main_due_ms = now;
    }
    is_sleeping = false;
    MP_STATE_VM(suspended_frame) = frame;
    return true;
}

void run_main(mp_code_state_t *frame) {
    if (main_frame) {
        mp_globals_set(MP_STATE_VM(suspended_globals));
    } else {
        main_frame = frame;
    }
    MP_STATE_VM(suspended_frame) = NULL;
    main_due_ms = NEVER;
    is_wakeable = false;
    main_handler = MP_STATE_THREAD(nlr_top);
    const mp_vm_return_kind_t kind = mp_execute_bytecode(frame, MP_OBJ_NULL);
    main_handler = NULL;
    MP_STATE_VM(suspended_globals) = mp_globals_get();
    mp_globals_set(&MP_STATE_VM(dict_main));
    if (kind == MP_VM_RETURN_EXCEPTION) {
        nlr_raise(main_frame->state[0]);
    }
}

static void block(mp_int_t ms) {
    if (ms >= SHORTEST_SUSPENSION_MS && (uint32_t)ms / 4 >= reported_block_ms) {
        reported_block_ms = ms;
        mp_printf(&mp_plat_print,
                  "[python] a sleep of %d ms cannot suspend inside a handler, constructor, closure, "
                  "coroutine or import, so requests and migration wait for it\n",
                  (int)ms);
    }
    const int64_t before = k32_time_ms();
    esp32_delay_ms(ms);
    checked_ms += k32_time_ms() - before;
}

void pod_sleep(mp_int_t ms, bool wakeable) {
    request_check();
    if (wakeable && has_wake_up) {
        has_wake_up = false;
    } else if (can_suspend() && (ms < 0 || ms >= SHORTEST_SUSPENSION_MS)) {
        main_due_ms = ms < 0 ? NEVER : k32_time_ms() + ms;
        is_sleeping = true;
        is_wakeable = wakeable;
    } else if (ms < 0) {
        mp_raise_msg(&mp_type_RuntimeError, MP_ERROR_TEXT("only the main program can wait for a handler"));
    } else if (ms > 0) {
        block(ms);
    }
}

// A handler may have scheduled an asyncio task.
void wake_main(void) {
    if (is_wakeable) {
        main_due_ms = 0;
    } else {
        has_wake_up = true;
    }
}
