// The interpreter's registers, and what all ops share. For interpreter.cpp alone.
#pragma once

#include "arithmetic.hpp"
#include "execution.hpp"
#include "interpreter_forms.hpp"
#include "memory_access.hpp"
#include "ops.hpp"
#ifdef K32_FAR
#include "far.hpp"
#endif

#include <algorithm>

namespace kube32::wasm {

namespace {

using Wide [[gnu::aligned(4), gnu::may_alias]] = uint64_t;
using Word [[gnu::may_alias]] = uint32_t;
using SlotFloat [[gnu::may_alias]] = float;

// Constants in the code: one unit, or two or four that need not be aligned.
[[gnu::always_inline]] inline uint32_t constant32(const Unit *at) {
    if constexpr (sizeof(Unit) == 4) {
        return at[0];
    } else {
#ifdef K32_WORDS_ANYWHERE
        return from_memory<uint32_t>(reinterpret_cast<const uint8_t *>(at));
#elif defined(__XTENSA__)
        return uint32_t(at[0]) | uint32_t(at[1]) << 16;
#else
        return load_le<uint32_t>(reinterpret_cast<const uint8_t *>(at));
#endif
    }
}
[[gnu::always_inline]] inline uint64_t constant64(const Unit *at) {
    return constant32(at) | uint64_t(constant32(at + 2)) << 32;
}

// Compilers emit `select` for conditions that are hard to predict, so both values are read first.
template <class T> [[gnu::always_inline]] inline T without_branch(uint32_t condition, T first, T second) {
    asm("" : "+r"(first), "+r"(second));
    return condition != 0 ? first : second;
}

// How an op ends. Ops are inlined, so the value is a constant on each path and costs nothing.
enum class Flow : uint8_t {
    next,          // `pc` is at the following instruction
    jumped,        // `pc` is elsewhere
    poll,          // the same, and the fuel is used up
    out_of_bounds, // a memory access trapped
    trapped,       // another trap, which is in the Execution
    called,        // a function outside the loop has run
    exit,
    far_ss, // `far_op` is to run, with these operands
    far_as,
    far_sa,
    far_a,
};

// What follows an access outside the memory.
enum class Retry : uint8_t { none, load, load_to_slot };

#ifdef __XTENSA__
// Read from the C stack at each use: the registers are for what most ops need.
struct ExecutionPointer {
    Execution *const volatile *place;
    [[gnu::always_inline]] Execution *operator->() const { return *place; }
    [[gnu::always_inline]] Execution &operator*() const { return **place; }
};
#else
using ExecutionPointer = Execution *;
#endif

// A local variable of the loop whose address never escapes, so that its members can be kept in registers.
struct Registers {
    ExecutionPointer execution;
    const Unit *pc;
    uint32_t *frame;
    CallRecord *records;
    uint8_t *memory;
    size_t size;       // of the memory
    size_t word_limit; // four bytes fit at any address below this
    int32_t fuel;
#ifdef __XTENSA__
    uint32_t low;
    uint32_t high;
#else
    uint64_t integer;
    float single;
    double twice;
#endif
    unsigned far_op;
    uint32_t missed_address; // of a load that was outside the memory
    unsigned missed_row;
    const Unit *after_missed;

    // Before and after a call of a function outside the loop, which may change the memory.
    [[gnu::always_inline]] void save() const {
        Execution &to = *execution;
        to.pc = pc;
        to.frame = frame;
        to.records = records;
        to.fuel = fuel;
    }
    [[gnu::always_inline]] void restore() {
        const Execution &from = *execution;
        pc = from.pc;
        frame = from.frame;
        records = from.records;
        fuel = from.fuel;
        memory = from.memory;
        size = from.memory_bytes;
        word_limit = std::max<size_t>(size, 3) - 3;
    }

    [[gnu::always_inline]] void save_result() const {
        Execution &to = *execution;
        to.fuel = fuel;
        to.result = ACC_i64;
        to.single = bits_of(ACC_f32);
        to.twice = bits_of(ACC_f64);
    }
    [[gnu::always_inline]] uint64_t bits() const { return ACC_i64; }
    [[gnu::always_inline]] void set_bits(uint64_t value) { SET_i64(value); }
    // `far` also gets two slots of a 32-bit operand, and ignores the second.
    [[gnu::always_inline]] uint64_t wide_slot(unsigned unit) const { return SLOT_i64(pc[unit]); }
    [[gnu::always_inline]] void far_operands(uint64_t x, uint64_t y, unsigned units) {
        Execution &to = *execution;
        to.x = x;
        to.y = y;
        pc += units;
    }

    [[gnu::always_inline]] Flow fail(Trap trap) const {
        execution->trap = trap;
        return Flow::trapped;
    }
    [[gnu::always_inline]] Flow use_fuel() {
        if (__builtin_expect(--fuel == 0, 0)) {
            return Flow::poll;
        }
        return Flow::jumped;
    }
};

} // namespace

} // namespace kube32::wasm
