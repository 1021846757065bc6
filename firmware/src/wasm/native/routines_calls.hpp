// Calls of the functions that the interpreter also calls: far arithmetic, slow ops and host functions. They
// take more than two arguments, so these routines use `callx8`, and keep four more registers in the context.
// For routines.cpp alone.
#pragma once

#include "routines.hpp"

#include "../execution.hpp"

namespace kube32::wasm::native {

inline constexpr Register CALLEE = a8;
// They also hold the two words of the result.
inline constexpr Register FIRST_ARGUMENT = a10;
inline constexpr Register SECOND_ARGUMENT = a11;
static_assert(MEMORY == a12 && LIMIT == a13 && ACC == a14, "they are the further arguments");

constexpr void access_overwritten(Assembler &out, Access kind) {
    for (unsigned which = CALLEE; which <= FUEL; which++) {
        out.access(kind, Register(which), CONTEXT, place_of(Register(which)));
    }
}

// Calls a function pointer of the execution, which is the first argument.
constexpr void call_member(Assembler &out, uint32_t member, Register second_argument) {
    out.move(SECOND_ARGUMENT, second_argument);
    out.load(FIRST_ARGUMENT, CONTEXT, offsetof(Context, execution));
    out.load(CALLEE, FIRST_ARGUMENT, member);
    out.call_window(CALLEE, CALLEE);
}

// From the execution in TEMP to the context, through MEMORY.
constexpr void copy_member(Assembler &out, uint32_t member, uint32_t field) {
    out.load(MEMORY, TEMP, member);
    out.store(MEMORY, CONTEXT, field);
}

// Compares a member of the execution in TEMP with its copy. Leaves it in MEMORY.
constexpr void require_same(Assembler &out, uint32_t member, uint32_t field, uint32_t otherwise) {
    out.load(MEMORY, TEMP, member);
    out.load(LIMIT, CONTEXT, field);
    out.branch(Condition::unequal, MEMORY, LIMIT, otherwise);
}

// Also loads MEMORY and LIMIT.
constexpr void refresh_memory(Assembler &out) {
    copy_member(out, offsetof(Execution, memory_bytes), offsetof(Context, memory_bytes));
    out.move_constant(LIMIT, margin);
    out.alu(Alu::max_u, MEMORY, MEMORY, LIMIT);
    out.alu(Alu::sub, LIMIT, MEMORY, LIMIT);
    out.store(LIMIT, CONTEXT, offsetof(Context, limit));
    copy_member(out, offsetof(Execution, memory), offsetof(Context, memory));
    out.load(TEMP, CONTEXT, offsetof(Context, constants_address));
    out.alu(Alu::add, TEMP, TEMP, MEMORY);
    out.store(TEMP, CONTEXT, offsetof(Context, constants_origin));
}

// With the value in LIMIT.
constexpr void store_activity(Assembler &out) {
    out.load(TEMP, CONTEXT, offsetof(Context, activity));
    out.store(LIMIT, TEMP, 0);
}

constexpr void Routines::emit_calls(Assembler &out) {
    compute = aligned_label(out);
    access_overwritten(out, Access::store32);
    out.move(FIRST_ARGUMENT, ACC);
    out.load(SECOND_ARGUMENT, CONTEXT, offsetof(Context, execution));
    out.load(CALLEE, CONTEXT, offsetof(Context, far));
    out.call_window(CALLEE, CALLEE);
    emit_return(out, Moves::nothing);

    slow = aligned_label(out);
    out.alu(Alu::addx4, MEMORY, ACC, FRAME);
    slow_at_ = out.here();
    emit_slow(out, Moves::nothing);

    grow = aligned_label(out);
    out.alu(Alu::addx4, MEMORY, ACC, FRAME);
    emit_slow(out, Moves::memory_and_table);

    attend_ = emit_request(out, request_attend); // again, within the reach of the branches below
    host = aligned_label(out);
    out.move_constant(LIMIT, 0);
    store_activity(out);
    out.move(MEMORY, FRAME);
    access_overwritten(out, Access::store32);
    call_member(out, offsetof(Execution, host_call), ACC);
    out.load(LIMIT, CONTEXT, offsetof(Context, activity_mark));
    store_activity(out);
    emit_return(out, Moves::memory);
}

constexpr void Routines::emit_slow(Assembler &out, Moves moves) const {
    access_overwritten(out, Access::store32);
    out.load(LIMIT, CONTEXT, offsetof(Context, operand));
    out.load(ACC, CONTEXT, offsetof(Context, operand) + sizeof(uint32_t));
    call_member(out, offsetof(Execution, slow), TEMP);
    emit_return(out, moves);
}

// Moves the result to the accumulator, and stops at a trap.
constexpr void Routines::emit_return(Assembler &out, Moves moves) const {
    // A byte's offset has 8 bits. The execution is larger only in a compiler on a 64-bit processor.
    constexpr uint32_t trap = offsetof(Execution, trap) % 256;
    static_assert(trap == offsetof(Execution, trap) || sizeof(void *) > sizeof(uint32_t));
    out.move(ACC, FIRST_ARGUMENT);
    out.store(SECOND_ARGUMENT, CONTEXT, offsetof(Context, high));
    access_overwritten(out, Access::load32);
    out.load(TEMP, CONTEXT, offsetof(Context, execution));
    out.access(Access::load8, MEMORY, TEMP, trap);
    out.branch_constant(Condition::unequal, MEMORY, 0, attend_);
    if (moves == Moves::nothing) {
        return_with_memory(out);
        return;
    }
    if (moves == Moves::memory) { // it rarely has, so `serve` deals with that
        require_same(out, offsetof(Execution, memory_bytes), offsetof(Context, memory_bytes), attend_);
        require_same(out, offsetof(Execution, memory), offsetof(Context, memory), attend_);
        out.load(LIMIT, CONTEXT, offsetof(Context, limit));
        out.ret();
        return;
    }
    constexpr uint32_t table = offsetof(Execution, tables);
    copy_member(out, table + offsetof(TableState, entries), offsetof(Context, table));
    copy_member(out, table + offsetof(TableState, size), offsetof(Context, table_size));
    refresh_memory(out);
    out.ret();
}

} // namespace kube32::wasm::native
