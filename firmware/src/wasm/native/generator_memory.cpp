// Loads and stores. An address below LIMIT needs no further check. Any other goes through a thunk to a
// routine that checks it exactly, and that also finds the constant segment.
#include "generator.hpp"

#include <algorithm>

namespace kube32::wasm::native {

namespace {

// The part of an offset that `margin` covers.
constexpr uint32_t small_offsets = 256;
// Constant addresses up to here are added to MEMORY without a literal.
constexpr uint32_t most_assumed_bytes = 32512;

} // namespace

uint32_t Links::thunk(AccessKind kind, uint32_t offset) {
    const auto key = uint16_t(offset * AccessKind::count + kind.number());
    const auto is_before = [](const Thunk &thunk, uint16_t wanted) { return thunk.key < wanted; };
    const auto at = size_t(std::lower_bound(thunks.begin(), thunks.end(), key, is_before) - thunks.begin());
    if (at == thunks.size() || thunks[at].key != key) {
        const Thunk added{key, uint16_t(all_thunk_bytes / sizeof(uint32_t))};
        if (offset >= thunk_offsets || thunks.size() == most_thunks || !insert_at(thunks, at, added)) {
            return 0;
        }
        all_thunk_bytes += bytes_of_thunk(key);
    }
    return first_thunk + thunks[at].word * sizeof(uint32_t);
}

uint32_t Links::bytes_of_thunk(uint16_t key) const {
    const bool has_small_offset = key / AccessKind::count < constant_thunk_offsets;
    const bool tries_constants =
        has_constants && has_small_offset && AccessKind::is_load(key % AccessKind::count);
    return tries_constants ? constant_thunk_bytes : thunk_bytes;
}

// Whether the code may rely on so much memory. An instance that has less runs as bytecode.
bool Generator::can_assume_memory(uint64_t bytes) {
    if (!module_.has_memory || module_.memory.minimum == 0 || bytes > most_assumed_bytes) {
        return false;
    }
    links_.memory_bytes = std::max(links_.memory_bytes, uint32_t(bytes));
    return true;
}

// An instruction's offset is a small multiple of its width. The rest is added in TEMP.
Generator::Word Generator::displaced(Register base, uint32_t offset, unsigned bytes) {
    const uint32_t scale = std::min(bytes, 4U);
    if (offset % scale == 0 && offset + bytes <= small_offsets * scale) {
        return at(base, offset);
    }
    const uint32_t direct = offset % small_offsets / scale * scale;
    const uint32_t added = offset - direct;
    const bool has_pointer = base == MEMORY && pointer_constant_ == added && !out_.was_written(TEMP);
    if (!has_pointer) {
        out_.add_constant(TEMP, base, int32_t(added));
    }
    pointer_slot_ = no_slot;
    pointer_constant_ = base == MEMORY ? added : 0;
    out_.watch(TEMP);
    return at(TEMP, direct);
}

// Traps if the sum wraps. Uses TEMP.
void Generator::add_offset(Register to, Word address, uint32_t offset) {
    if (Assembler::can_add(int32_t(offset)) && !address.is_in(to)) {
        const Register s = fetch(address, TEMP);
        out_.add_constant(to, s, int32_t(offset));
        trap_unless(out_.skip(Condition::not_below, to, s), links_.routines.outside);
        return;
    }
    const Register s = fetch(address, to);
    load_constant(TEMP, int32_t(offset));
    out_.alu(Alu::add, to, s, TEMP);
    trap_unless(out_.skip(Condition::not_below, to, TEMP), links_.routines.outside);
}

// Makes TEMP plus the offset point at the bytes. A large offset needs the address in a register other than
// SPARE, which a load can find in ACC. To keep SPARE, the call of the thunk overwrites ACC.
void Generator::check(Word address, uint32_t offset, AccessKind kind, bool keeps_spare) {
    const bool is_tracked = address.slot != no_slot;
    const bool has_pointer = is_tracked && pointer_slot_ == address.slot && !out_.was_written(TEMP);
    const bool is_proven = is_tracked && proven_[address.slot] >= offset + kind.bytes;
    if (is_proven && has_pointer) {
        return;
    }
    const uint32_t large_part = offset - offset % small_offsets;
    const Register s = fetch(address, large_part != 0 && !is_proven ? ACC : SPARE);
    if (!has_pointer) {
        out_.alu(Alu::add, TEMP, s, MEMORY);
    }
    if (!is_proven) {
        if (large_part != 0) {
            out_.add_constant(SPARE, LIMIT, -int32_t(large_part));
        }
        const uint32_t skip = out_.skip(Condition::below, s, large_part != 0 ? SPARE : LIMIT);
        const uint32_t thunk = pass_ == Pass::long_branches ? 1 : links_.thunk(kind, offset);
        out_.require(thunk != 0);
        const Register keeper = keeps_spare ? ACC : SPARE;
        out_.move(keeper, SPARE);
        call_routine(thunk, Site::fault);
        out_.move(SPARE, keeper);
        out_.land(skip);
    }
    const bool is_in_memory = is_proven || kind.is_store || constants_ == nullptr;
    if (is_tracked && is_in_memory && !kind.wraps) {
        proven_[address.slot] = std::max(proven_[address.slot], uint16_t(offset + kind.bytes));
    }
    pointer_slot_ = is_in_memory ? address.slot : no_slot;
    pointer_constant_ = 0;
    out_.watch(TEMP);
}

// Emits the bounds check of a load or store, and returns where its bytes are.
Generator::Word Generator::checked_place(const Step &step) {
    const bool is_store = step.action == Action::store;
    Word address = low(step.a);
    uint32_t offset = step.number;
    const uint64_t end = uint64_t(uint32_t(address.number)) + offset + step.bytes;
    if (address.kind == Word::constant && can_assume_memory(end)) {
        return displaced(MEMORY, uint32_t(end) - step.bytes, step.bytes);
    }
    const uint32_t large_part = offset - offset % small_offsets;
    const bool is_proven = address.slot != no_slot && proven_[address.slot] >= uint64_t(offset) + step.bytes;
    if (large_part != 0 && step.wraps) {
        const Register s = fetch(address, SPARE);
        const bool is_short = Assembler::can_add(int32_t(large_part));
        if (is_short) {
            out_.add_constant(SPARE, s, int32_t(large_part));
        } else {
            load_constant(TEMP, int32_t(offset));
            out_.alu(Alu::add, SPARE, s, TEMP);
        }
        address = in(SPARE);
        offset = is_short ? offset - large_part : 0;
    } else if (large_part != 0 && !is_proven) {
        const bool has_register = !is_store || address.kind == Word::in_register;
        if (!has_register || offset >= thunk_offsets || !can_assume_memory(large_part + margin)) {
            const uint32_t added = Assembler::can_add(int32_t(large_part)) ? large_part : offset;
            add_offset(SPARE, address, added);
            address = in(SPARE);
            offset -= added;
        }
    }
    const bool has_value_in_spare = is_store && low(step.b).is_in(SPARE);
    check(address, offset, {step.bytes, is_store, step.wraps && offset != 0}, has_value_in_spare);
    return displaced(TEMP, offset, step.bytes);
}

// The accumulator has its address. A frame outside the memory is no trap yet, so the interpreter takes over.
void Generator::check_stack_frame() {
    const StackFrame &frame = analysis_.stack_frame();
    const bool has_margin = frame.bytes <= margin;
    const uint32_t skip = has_margin ? out_.skip(Condition::below, accumulator_, LIMIT) : 0;
    out_.move(ACC, accumulator_);
    out_.move_constant(TEMP, frame.bytes);
    call_routine(links_.routines.frame_check, Site::request);
    if (has_margin) {
        out_.land(skip);
    }
    proven_[frame.slot] = frame.bytes;
}

void Generator::load(const Step &step) {
    const Register to = destination(step.result);
    if (constants_ != nullptr && step.a.kind == Source::constant && step.op == i32_load) {
        const Bytes content = module_.content(*constants_);
        const uint32_t position = step.a.low - constants_->offset;
        if (position < content.size() && content.size() - position >= step.bytes) {
            load_constant(to, int32_t(load_le<uint32_t>(content.data() + position)));
            finish(step.result);
            return;
        }
    }
    const Word place = checked_place(step);
    const auto offset = uint32_t(place.number);
    const Access kind = step.bytes == 1           ? Access::load8
                        : step.bytes > 2          ? Access::load32
                        : step.op == i32_load16_s ? Access::load16_signed
                                                  : Access::load16;
    out_.access(kind, to, place.reg, offset);
    if (step.op == i32_load8_s) {
        out_.sign_extend(to, to, 8);
    } else if (step.bytes == 8) {
        out_.load(SPARE, place.reg, offset + 4);
        finish_high(step.result);
    }
    finish(step.result);
}

// Keeps the accumulator.
void Generator::store(const Step &step) {
    const Word place = checked_place(step);
    const auto offset = uint32_t(place.number);
    const Access kind = step.bytes == 1   ? Access::store8
                        : step.bytes == 2 ? Access::store16
                                          : Access::store32;
    out_.access(kind, fetch(low(step.b), SPARE), place.reg, offset);
    if (step.bytes == 8) {
        out_.store(fetch(high(step.b), SPARE), place.reg, offset + 4);
    }
}

} // namespace kube32::wasm::native
