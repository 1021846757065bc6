// Routines jump only to those before them, so one pass places them. They keep SPARE, the return address,
// which tells the runtime where a trap or a pause happened.
#include "routines.hpp"

#include <initializer_list>

namespace kube32::wasm::native {

namespace {

// The windowed ABI spills registers into the top of a frame that uses `callx12`.
constexpr uint32_t spill_bytes = 48;

uint32_t aligned_label(Assembler &out) {
    out.align();
    return out.here();
}

uint32_t place_of(Register which) {
    return offsetof(Context, registers) + sizeof(uint32_t) * which;
}

void return_with_memory(Assembler &out) {
    out.load(MEMORY, CONTEXT, offsetof(Context, memory));
    out.load(LIMIT, CONTEXT, offsetof(Context, limit));
    out.ret();
}

// With the request in TEMP.
void call_serve(Assembler &out) {
    out.move(ACC, CONTEXT);
    out.load(MEMORY, CONTEXT, offsetof(Context, serve));
    out.call_window(MEMORY);
}

// TEMP is a position, and MEMORY a size that is larger.
void require_remaining(Assembler &out, unsigned bytes, uint32_t otherwise) {
    if (bytes > 1) {
        out.alu(Alu::sub, MEMORY, MEMORY, TEMP);
        out.branch_constant(Condition::below, MEMORY, int32_t(bytes), otherwise);
    }
}

void return_pointer(Assembler &out, uint32_t base_field) {
    out.load(MEMORY, CONTEXT, base_field);
    out.alu(Alu::add, TEMP, TEMP, MEMORY);
    out.alu(Alu::sub, TEMP, TEMP, LIMIT);
    return_with_memory(out);
}

} // namespace

void Routines::emit(Assembler &out, bool has_constants) {
    emit_boundary(out);
    emit_traps(out);
    emit_indirect(out);
    table_jump = aligned_label(out);
    out.alu(Alu::add, TEMP, TEMP, SPARE);
    out.jump_to(TEMP);
    for (const uint8_t bytes : {1, 2, 4, 8}) {
        emit_exact(out, {bytes, false, false}, has_constants);
        emit_exact(out, {bytes, true, false}, false);
    }
    out.align();
}

void Routines::emit_boundary(Assembler &out) {
    start = aligned_label(out);
    out.enter_window((sizeof(Context) + spill_bytes + 15) / 16 * 16);
    out.store(a0, CONTEXT, offsetof(Context, caller));
    out.store(a2, CONTEXT, offsetof(Context, owner));
    out.store(a3, CONTEXT, offsetof(Context, serve));
    out.move_constant(TEMP, request_begin);
    call_serve(out);
    for (unsigned which = FIRST_PINNED; which <= FUEL; which++) {
        out.load(Register(which), CONTEXT, place_of(Register(which)));
    }
    out.load(SPARE, CONTEXT, place_of(SPARE));
    out.load(ACC, CONTEXT, place_of(ACC));
    return_with_memory(out);

    serve = aligned_label(out);
    for (const Register which : {SPARE, FRAME, RECORD, FUEL, ACC}) {
        out.store(which, CONTEXT, place_of(which));
    }
    call_serve(out);
    const uint32_t leaves = out.skip_constant(Condition::unequal, ACC, 0);
    out.load(FUEL, CONTEXT, place_of(FUEL));
    out.load(ACC, CONTEXT, place_of(ACC));
    return_with_memory(out);
    out.land(leaves);
    for (unsigned which = FIRST_PINNED; which < FRAME; which++) {
        out.store(Register(which), CONTEXT, place_of(Register(which)));
    }
    out.move_constant(TEMP, request_suspend);
    call_serve(out);
    out.load(a0, CONTEXT, offsetof(Context, caller));
    out.leave_window();

    compute = aligned_label(out);
    out.store(TEMP, CONTEXT, offsetof(Context, op));
    out.move(TEMP, CONTEXT);
    out.load(MEMORY, CONTEXT, offsetof(Context, compute));
    out.call_window(MEMORY);
    out.store(TEMP, CONTEXT, offsetof(Context, high));
    return_with_memory(out);

    const auto request = [this, &out](Request what) {
        const uint32_t address = out.here();
        out.move_constant(TEMP, what);
        out.jump(serve);
        return address;
    };
    enter = out.here();
    out.call_to(ACC);
    entered = request(request_finish);
    host = request(request_host);
    trap_ = request(request_trap);
    out.align();
    poll = request(request_poll);
}

uint32_t Routines::emit_trap(Assembler &out, Trap why) const {
    const uint32_t address = aligned_label(out);
    out.move_constant(ACC, int32_t(why));
    out.jump(trap_);
    return address;
}

void Routines::emit_traps(Assembler &out) {
    unreachable = emit_trap(out, Trap::unreachable);
    outside = emit_trap(out, Trap::memory_bounds);
    divide_by_zero = emit_trap(out, Trap::divide_by_zero);
    integer_overflow = emit_trap(out, Trap::integer_overflow);
    const uint32_t stack = emit_trap(out, Trap::stack);
    overflow = aligned_label(out);
    out.move(SPARE, TEMP);
    out.jump(stack);
}

void Routines::emit_indirect(Assembler &out) {
    const uint32_t table_bounds = emit_trap(out, Trap::table_bounds);
    const uint32_t null_element = emit_trap(out, Trap::null_element);
    const uint32_t signature = emit_trap(out, Trap::signature);
    indirect = aligned_label(out);
    out.load(MEMORY, CONTEXT, offsetof(Context, table_size));
    out.branch(Condition::not_below, ACC, MEMORY, table_bounds);
    out.load(MEMORY, CONTEXT, offsetof(Context, table));
    out.alu(Alu::addx4, ACC, ACC, MEMORY);
    out.load(ACC, ACC, 0);
    out.load(MEMORY, CONTEXT, offsetof(Context, file_data));
    out.branch_constant(Condition::equal, ACC, -1, null_element);
    out.alu(Alu::addx8, ACC, ACC, MEMORY);
    out.load(MEMORY, ACC, offsetof(Entry, type));
    out.load(ACC, ACC, offsetof(Entry, offset));
    out.branch(Condition::unequal, MEMORY, TEMP, signature);
    out.load(TEMP, CONTEXT, offsetof(Context, file_code));
    out.load(MEMORY, CONTEXT, offsetof(Context, memory));
    out.alu(Alu::add, ACC, ACC, TEMP);
    out.jump_to(ACC);
}

// Emits the routine for both values of `kind.wraps`.
void Routines::emit_exact(Assembler &out, AccessKind kind, bool reads_constants) {
    const uint32_t fails = out.here();
    out.jump(outside);

    exact[kind.number()] = out.here();
    out.alu(Alu::sub, TEMP, TEMP, MEMORY);
    out.alu(Alu::add, TEMP, TEMP, LIMIT);
    out.branch(Condition::below, TEMP, LIMIT, fails);
    const uint32_t with_address = out.here();
    if (reads_constants) {
        out.load(MEMORY, CONTEXT, offsetof(Context, constants_address));
        const uint32_t in_memory = out.skip(Condition::below, TEMP, MEMORY);
        out.alu(Alu::sub, TEMP, TEMP, MEMORY);
        out.load(MEMORY, CONTEXT, offsetof(Context, constants_bytes));
        out.branch(Condition::not_below, TEMP, MEMORY, fails);
        require_remaining(out, kind.bytes, fails);
        return_pointer(out, offsetof(Context, constants));
        out.land(in_memory);
    }
    out.load(MEMORY, CONTEXT, offsetof(Context, memory_bytes));
    out.branch(Condition::not_below, TEMP, MEMORY, fails);
    require_remaining(out, kind.bytes, fails);
    return_pointer(out, offsetof(Context, memory));

    kind.wraps = true;
    exact[kind.number()] = out.here();
    out.alu(Alu::sub, TEMP, TEMP, MEMORY);
    out.alu(Alu::add, TEMP, TEMP, LIMIT);
    out.jump(with_address);
}

} // namespace kube32::wasm::native
