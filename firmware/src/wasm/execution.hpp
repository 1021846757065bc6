// What the interpreter's loop works on.
#pragma once

#include "kube32/generated/limits.hpp"
#include "kube32/wasm/module.hpp"
#include "kube32/wasm/trap.hpp"

namespace kube32::wasm {

struct Execution;

// What a call leaves behind until it returns. Records grow down from the end of the pod's stack, frames grow
// up.
struct CallRecord {
    const Unit *pc;
    uint32_t *frame;
};

struct TableState {
    uint32_t *entries;
    uint32_t size;
};

// A module's constant segment, where the module itself is stored. Without one, `size` is 0.
struct Constants {
    const uint8_t *bytes;
    uint32_t address;
    uint32_t size;

    // Whether `length` bytes lie in it from `pointer`. A lower pointer wraps around to beyond its end.
    [[gnu::always_inline]] bool holds(uint32_t pointer, uint32_t length) const {
        const uint32_t offset = pointer - address;
        return offset <= size && length <= size - offset;
    }
    [[gnu::always_inline]] const uint8_t *at(uint32_t pointer) const { return bytes + (pointer - address); }
};

// Each sets `trap` of the Execution to anything but none to end the call.
// Calls a host function: arguments lie from `arguments` as in a frame; the bits of the result.
using HostFunction = uint64_t (*)(Execution &x, uint32_t import, uint32_t *arguments);
// Called every `fuel` loop heads and calls, with new fuel to give; the result means nothing.
using Poll = uint64_t (*)(Execution &x);
// The slow instructions: operands lie from `operands` as in a frame, `a` and `b` are the instruction's own.
// Gives the result's bits.
using Slow = uint64_t (*)(Execution &x, unsigned op, uint32_t *operands, uint32_t a, uint32_t b);

struct Execution {
    const Unit *pc;
    uint32_t *frame;
    CallRecord *records;
    const uint32_t *stack; // the first slot of the pod's stack
    uint8_t *memory;
    uint32_t memory_bytes;
    int32_t fuel;
    uint64_t *globals;
    TableState tables[limits::pod_tables];
    const Unit *const *functions; // code by the number among the functions that the module defines
    const uint16_t *function_types;
    uint32_t imports;
    uint64_t result; // bits of a single result of integer type, and of f32 and f64
    uint32_t single;
    uint64_t twice;
    HostFunction host_call;
    Poll poll;
    Slow slow;
    Trap trap;
    bool is_at_fault; // `pc` is at the instruction that failed, not behind one that called somebody
    uint64_t x;       // operands of `far`
    uint64_t y;
    void *owner;
    Constants constants;
};

// Runs from x.pc in x.frame until `exit` or a trap. After Trap::paused it may be called again as it stands,
// with the result of the host function that paused in x.result.
Trap run(Execution &x);

} // namespace kube32::wasm
