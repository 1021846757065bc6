// Calls that the VM makes without a C frame, so that the program can be suspended below them.
//
// MicroPython does that only for plain functions. For the other kinds, the VM's loop pushes a Call and
// returns to its wrapper, which runs the new frame, and then lets finish_call() hand the result to the
// caller.
#ifndef CALLS_H
#define CALLS_H

#include "port.h"

// The kinds from CALL_IMPORT on leave an object unusable for handlers while they run.
typedef enum { CALL_PLAIN, CALL_CONSTRUCTOR, CALL_IMPORT, CALL_FOR, CALL_SEND, CALL_YIELD_FROM } CallKind;

// It lies on the stack of Python frames. The caller's `ip` stays at the calling instruction.
typedef struct Call {
    struct Call *outer;
    mp_code_state_t *caller, *frame;
    const byte *next_ip;
    void *stack_mark;
    mp_obj_t subject; // the instance, the generator, or the name of the module
    mp_obj_t detail;  // a native base class, the exception to throw, or the locals of the importer
    uint8_t kind, slice;
    union {
        struct {
            uint8_t count, keywords; // of a constructor with a native base
        };
        uint16_t seen_ms; // from CALL_IMPORT on: see is_in_short_step()
    };
    mp_obj_t arguments[]; // those of a constructor with a native base
} Call;

extern Call *current_call;

// --- calls.c

// The Call becomes current_call. `frame` must be ready to run.
void push_call(Call *call, CallKind kind, mp_obj_t subject, mp_code_state_t *frame);
// The frame for a function, closure or bound method that is written in Python, or NULL. `self` may be null.
mp_code_state_t *frame_for(mp_obj_t callee, mp_obj_t self, size_t count, size_t keywords,
                           const mp_obj_t *arguments);
// These return the result, or MP_OBJ_NULL if they have pushed a Call.
mp_obj_t start_call(mp_obj_t callee, size_t count, size_t keywords, const mp_obj_t *arguments);
// Loads an attribute that the instance itself lacks, and whose class has properties.
mp_obj_t start_getter(mp_obj_t object, qstr name);
mp_obj_t start_starred_call(bool has_self, size_t counts, const mp_obj_t *operands);
// Pops current_call, whose frame has ended in this way. Returns an exception to raise in the caller,
// MP_OBJ_SENTINEL if the caller has yielded too, or MP_OBJ_NULL.
mp_obj_t finish_call(mp_vm_return_kind_t ending);

// --- generators.c. Each start returns false if MicroPython's own function must handle the case.

bool start_generator(CallKind kind, mp_obj_t generator, mp_obj_t sent, mp_obj_t thrown);
bool start_generator_method(mp_obj_t method, size_t count, const mp_obj_t *arguments);
mp_obj_t finish_generator(const Call *call, mp_vm_return_kind_t ending);

// --- imports.c

// Between these two, an import raises IMPORT_DEFERRED instead of running a module. The VM then calls
// start_import(), and repeats the instruction when the module has run.
void begin_importing(void);
mp_obj_t end_importing(mp_obj_t result);
#define IMPORT_DEFERRED MP_OBJ_SENTINEL
void start_import(void);
void finish_import(const Call *call, bool has_failed);

// --- vm.c

enum { VM_SUSPENDED = MP_VM_RETURN_EXCEPTION + 1, VM_STARTS_CALL };
// Runs from `frame` until the frame ends that began while `base` was current_call, or until VM_SUSPENDED.
mp_vm_return_kind_t run_vm(mp_code_state_t *frame, mp_obj_t injected, const Call *base);

#endif
