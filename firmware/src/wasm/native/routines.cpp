// Routines jump only to those before them, so one pass places them. They keep SPARE, the return address,
// which tells the runtime where a trap or a pause happened.
#include "routines.hpp"

#include "routines_bulk.hpp"
#include "routines_calls.hpp"

#include <bit>
#include <initializer_list>

namespace kube32::wasm::native {

namespace {

// The windowed ABI spills registers into the top of a frame that uses `callx12`.
constexpr uint32_t spill_bytes = 48;

// With the request in TEMP.
constexpr void call_serve(Assembler &out) {
    out.move(ACC, CONTEXT);
    out.load(MEMORY, CONTEXT, offsetof(Context, serve));
    out.call_window(MEMORY, a12);
}

// TEMP is a position, and MEMORY a size that is larger.
constexpr void require_remaining(Assembler &out, unsigned bytes, uint32_t otherwise) {
    if (bytes > 1) {
        out.alu(Alu::sub, MEMORY, MEMORY, TEMP);
        out.branch_constant(Condition::below, MEMORY, int32_t(bytes), otherwise);
    }
}

constexpr void return_pointer(Assembler &out, uint32_t base_field) {
    out.load(MEMORY, CONTEXT, base_field);
    out.alu(Alu::add, TEMP, TEMP, MEMORY);
    out.alu(Alu::sub, TEMP, TEMP, LIMIT);
    return_with_memory(out);
}

} // namespace

constexpr void Routines::emit(Assembler &out) {
    emit_boundary(out);
    emit_calls(out);
    emit_copy(out);
    emit_fill(out);
    emit_traps(out);
    emit_frame_check(out);
    emit_indirect(out);
    table_jump = aligned_label(out);
    out.alu(Alu::addx4, TEMP, ACC, SPARE);
    out.jump_to(TEMP);
    for (const uint8_t bytes : {1, 2, 4, 8}) {
        emit_exact(out, {bytes, false, false});
        emit_exact(out, {bytes, true, false});
    }
    out.align();
}

constexpr void Routines::emit_boundary(Assembler &out) {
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

    serve_ = aligned_label(out);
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

    enter = out.here();
    out.call_to(ACC);
    entered = emit_request(out, request_finish);
    attend_ = emit_request(out, request_attend);
    trap_ = emit_request(out, request_trap);
    out.align();
    poll = emit_request(out, request_poll);
}

constexpr uint32_t Routines::emit_request(Assembler &out, Request what) const {
    const uint32_t address = out.here();
    out.move_constant(TEMP, what);
    out.jump(serve_);
    return address;
}

constexpr uint32_t Routines::emit_trap(Assembler &out, Trap why) const {
    const uint32_t address = aligned_label(out);
    out.move_constant(ACC, int32_t(why));
    out.jump(trap_);
    return address;
}

constexpr void Routines::emit_traps(Assembler &out) {
    unreachable = emit_trap(out, Trap::unreachable);
    outside = emit_trap(out, Trap::memory_bounds);
    divide_by_zero = emit_trap(out, Trap::divide_by_zero);
    integer_overflow = emit_trap(out, Trap::integer_overflow);
    const uint32_t stack = emit_trap(out, Trap::stack);
    overflow = aligned_label(out);
    out.move(SPARE, TEMP);
    out.jump(stack);
}

constexpr void Routines::emit_frame_check(Assembler &out) {
    const uint32_t fails = emit_request(out, request_bytecode);
    frame_check = aligned_label(out);
    out.load(MEMORY, CONTEXT, offsetof(Context, memory_bytes));
    out.branch(Condition::below, MEMORY, TEMP, fails);
    out.alu(Alu::sub, MEMORY, MEMORY, TEMP);
    out.branch(Condition::below, MEMORY, ACC, fails);
    return_with_memory(out);
}

constexpr void Routines::emit_indirect(Assembler &out) {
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
constexpr void Routines::emit_exact(Assembler &out, AccessKind kind) {
    const uint32_t fails = out.here();
    out.jump(outside);

    exact[kind.number()] = out.here();
    out.alu(Alu::sub, TEMP, TEMP, MEMORY);
    out.alu(Alu::add, TEMP, TEMP, LIMIT);
    out.branch(Condition::below, TEMP, LIMIT, fails);
    const uint32_t with_address = out.here();
    out.load(MEMORY, CONTEXT, offsetof(Context, memory_bytes));
    const uint32_t is_in_memory = out.skip(Condition::below, TEMP, MEMORY);
    if (kind.is_store) {
        out.jump(outside);
    } else {
        out.load(MEMORY, CONTEXT, offsetof(Context, constants_address));
        out.alu(Alu::sub, TEMP, TEMP, MEMORY);
        out.load(MEMORY, CONTEXT, offsetof(Context, constants_bytes));
        out.branch(Condition::not_below, TEMP, MEMORY, fails);
        require_remaining(out, kind.bytes, fails);
        return_pointer(out, offsetof(Context, constants));
    }
    out.land(is_in_memory);
    require_remaining(out, kind.bytes, fails);
    return_pointer(out, offsetof(Context, memory));

    kind.wraps = true;
    exact[kind.number()] = out.here();
    out.alu(Alu::sub, TEMP, TEMP, MEMORY);
    out.alu(Alu::add, TEMP, TEMP, LIMIT);
    out.jump(with_address);
}

// The firmware holds the assembled routines, which take a quarter of the code that assembles them.
struct Routines::Image {
    static constexpr uint32_t bytes = [] {
        Assembler out;
        Routines().emit(out);
        return out.here();
    }();

    constexpr Image() {
        Assembler out;
        out.begin(0, code);
        places.emit(out);
        is_complete = !out.has_failed();
    }
    std::array<uint8_t, bytes> code{};
    Routines places{};
    bool is_complete = false;
};

const Routines::Image &Routines::image() {
    static constexpr Image assembled;
    static_assert(assembled.is_complete);
    return assembled;
}

Bytes Routines::code() {
    return image().code;
}

Routines Routines::at(uint32_t address) {
    auto places = std::bit_cast<std::array<uint32_t, sizeof(Routines) / sizeof(uint32_t)>>(image().places);
    for (uint32_t &place : places) {
        place += address;
    }
    return std::bit_cast<Routines>(places);
}

// TEMP is MEMORY plus the address.
void Routines::emit_thunk(Assembler &out, unsigned kind, uint32_t offset, bool tries_constants) const {
    if (tries_constants) {
        out.load(LIMIT, CONTEXT, offsetof(Context, constants_origin));
        out.alu(Alu::sub, TEMP, TEMP, LIMIT);
        out.load(LIMIT, CONTEXT, offsetof(Context, constants_limit));
        const uint32_t elsewhere = out.skip(Condition::not_below, TEMP, LIMIT);
        out.load(LIMIT, CONTEXT, offsetof(Context, constants));
        out.alu(Alu::add, TEMP, TEMP, LIMIT);
        out.load(LIMIT, CONTEXT, offsetof(Context, limit));
        out.ret();
        out.land(elsewhere);
        out.load(LIMIT, CONTEXT, offsetof(Context, constants_origin));
        out.alu(Alu::add, TEMP, TEMP, LIMIT);
    }
    out.move_constant(LIMIT, int32_t(offset));
    out.jump(exact[kind]);
}

} // namespace kube32::wasm::native
