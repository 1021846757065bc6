// memory.copy and memory.fill of short blocks, which `margin` covers. Any other block is left to the
// interpreter's function. The words need not be aligned. For routines.cpp alone.
#pragma once

#include "routines.hpp"

#include "../ops.hpp"

namespace kube32::wasm::native {

// The C library is faster from this size.
inline constexpr int32_t long_block = 128;
static_assert(long_block <= margin);

// The operands, in the frame.
inline constexpr uint32_t to_offset = 0;
inline constexpr uint32_t from_offset = 4;
inline constexpr uint32_t size_offset = 8;

// Writes LIMIT bytes upwards from ACC, and returns. TEMP points at the source, or is the word to fill with.
constexpr void write_block(Assembler &out, bool copies) {
    const auto write = [&out, copies](Access load, uint32_t offset) {
        if (copies) {
            out.access(load, MEMORY, TEMP, offset);
        }
        out.access(Access(unsigned(load) + unsigned(Access::store8)), copies ? MEMORY : TEMP, ACC, offset);
    };
    const auto advance = [&out, copies](int32_t bytes) {
        out.add_constant(ACC, ACC, bytes);
        out.add_constant(TEMP, TEMP, copies ? bytes : 0);
    };
    const uint32_t is_short = out.skip_constant(Condition::below, LIMIT, 8);
    const uint32_t loop = out.here();
    write(Access::load32, 0);
    write(Access::load32, 4);
    advance(8);
    out.add_constant(LIMIT, LIMIT, -8);
    out.branch_constant(Condition::not_below, LIMIT, 8, loop);
    out.land(is_short);
    for (int scale = 2; scale >= 0; scale--) {
        const uint32_t is_absent = out.skip_constant(Condition::disjoint, LIMIT, 1 << scale);
        write(Access(scale), 0);
        advance(scale == 0 ? 0 : 1 << scale);
        out.land(is_absent);
    }
    return_with_memory(out);
}

// Leaves the address of the operands in TEMP, and the destination in ACC.
constexpr void check_destination(Assembler &out, uint32_t fallback) {
    out.alu(Alu::addx4, TEMP, ACC, FRAME);
    out.load(ACC, TEMP, size_offset);
    out.branch_constant(Condition::not_below, ACC, long_block, fallback);
    out.load(ACC, TEMP, to_offset);
    out.branch(Condition::not_below, ACC, LIMIT, fallback);
}

// TEMP is the address of the operands.
constexpr uint32_t Routines::emit_fallback(Assembler &out, unsigned op) const {
    const uint32_t address = out.here();
    out.move(MEMORY, TEMP);
    out.move_constant(TEMP, int32_t(op));
    out.jump(slow_at_);
    return address;
}

constexpr void Routines::emit_copy(Assembler &out) {
    uint32_t fallback = emit_fallback(out, op_memory_copy);
    const uint32_t from_constants = out.here(); // MEMORY is the source's address
    out.load(LIMIT, CONTEXT, offsetof(Context, constants_address));
    out.alu(Alu::sub, MEMORY, MEMORY, LIMIT);
    out.load(LIMIT, CONTEXT, offsetof(Context, constants_limit));
    out.branch(Condition::not_below, MEMORY, LIMIT, fallback);
    out.load(LIMIT, TEMP, size_offset);
    out.load(TEMP, CONTEXT, offsetof(Context, constants));
    out.alu(Alu::add, TEMP, TEMP, MEMORY);
    out.load(MEMORY, CONTEXT, offsetof(Context, memory));
    out.alu(Alu::add, ACC, ACC, MEMORY);
    write_block(out, true);

    fallback = emit_fallback(out, op_memory_copy);
    copy = aligned_label(out);
    check_destination(out, fallback);
    out.load(MEMORY, TEMP, from_offset);
    out.branch(Condition::not_below, MEMORY, LIMIT, from_constants);
    out.load(LIMIT, TEMP, size_offset);
    out.alu(Alu::sub, ACC, ACC, MEMORY);
    out.branch(Condition::below, ACC, LIMIT, fallback); // the destination begins within the source
    out.load(TEMP, CONTEXT, offsetof(Context, memory));
    out.alu(Alu::add, TEMP, TEMP, MEMORY);
    out.alu(Alu::add, ACC, ACC, TEMP);
    write_block(out, true);
}

constexpr void Routines::emit_fill(Assembler &out) {
    const uint32_t fallback = emit_fallback(out, op_memory_fill);
    fill = aligned_label(out);
    check_destination(out, fallback);
    out.alu(Alu::add, ACC, ACC, MEMORY);
    out.load(LIMIT, TEMP, size_offset);
    out.access(Access::load8, TEMP, TEMP, from_offset);
    for (unsigned bits = 8; bits < 32; bits *= 2) {
        out.shift_by(Shift::left, MEMORY, TEMP, bits);
        out.alu(Alu::bit_or, TEMP, TEMP, MEMORY);
    }
    write_block(out, false);
}

} // namespace kube32::wasm::native
