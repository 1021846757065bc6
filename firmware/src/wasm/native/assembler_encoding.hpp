// The assembler's functions, which assembler.hpp includes. They are constexpr for the shared routines.
// The formats and field names are those of the Xtensa ISA reference manual, for a little-endian core.
#pragma once

#include <algorithm>
#include <array>
#include <bit>

namespace kube32::wasm::native {

// The constants that a branch can name. An unsigned one has other values in the first two places.
inline constexpr std::array<int16_t, 16> branch_constants{-1, 1,  2,  3,  4,  5,  6,   7,
                                                          8,  10, 12, 16, 32, 64, 128, 256};

constexpr unsigned index_of_constant(int32_t value) {
    return unsigned(std::find(branch_constants.begin(), branch_constants.end(), value) -
                    branch_constants.begin());
}

constexpr void Assembler::begin(uint32_t address, MutableBytes buffer) {
    buffer_ = buffer;
    start_ = address;
    here_ = address;
}

// --- fields

constexpr void Assembler::put(uint32_t bits, unsigned bytes) {
    const uint32_t at = here_ - start_;
    here_ += bytes;
    if (!is_writing()) {
        return;
    }
    require(at + bytes <= buffer_.size());
    for (unsigned i = 0; i < bytes && !has_failed_; i++) {
        buffer_[at + i] = uint8_t(bits >> 8 * i);
    }
}

constexpr uint32_t Assembler::field(uint32_t value, unsigned bits) {
    require(value >> bits == 0);
    return value;
}

constexpr uint32_t Assembler::signed_field(int32_t value, unsigned bits) {
    require(fits_signed(value, bits));
    return uint32_t(value) & ((1U << bits) - 1);
}

constexpr unsigned Assembler::writes(Register which) {
    written_ |= 1U << which;
    return which;
}

constexpr void Assembler::wide(unsigned op, unsigned r, unsigned s, unsigned t) {
    require(op < 256 && (r | s | t) < 16);
    put(op << 16 | r << 12 | s << 8 | t << 4, 3);
}

constexpr void Assembler::narrow(unsigned op, unsigned r, unsigned s, unsigned t) {
    require((op | r | s | t) < 16);
    put(r << 12 | s << 8 | t << 4 | op, 2);
}

constexpr void Assembler::with_byte(unsigned r, unsigned s, unsigned t, uint32_t byte) {
    require(byte < 256 && (r | s | t) < 16);
    put(byte << 16 | r << 12 | s << 8 | t << 4 | 2, 3);
}

constexpr void Assembler::align() {
    put(0, -here_ & 3);
}

// --- integers

constexpr void Assembler::alu(Alu op, Register to, Register s, Register t) {
    if (op == Alu::add) {
        narrow(10, writes(to), s, t);
    } else {
        wide(unsigned(op), writes(to), s, t);
    }
}

constexpr void Assembler::move(Register to, Register from) {
    if (to != from) {
        narrow(13, 0, from, writes(to));
    }
}

constexpr void Assembler::move_constant(Register to, int32_t value) {
    require(fits_signed(value, 16));
    const int32_t low = fits_signed(value, 12) ? value : value & 255;
    const auto bits = uint32_t(low);
    if (low >= -32 && low < 96) {
        narrow(12, bits & 15, writes(to), bits >> 4 & 7);
    } else {
        with_byte(10, bits >> 8 & 15, writes(to), bits & 255);
    }
    if (low != value) {
        with_byte(13, to, to, signed_field(value >> 8, 8));
    }
}

constexpr void Assembler::add_constant(Register to, Register from, int32_t value) {
    if (!can_add(value)) {
        require(false);
        return;
    }
    if (!fits_signed(value, 8)) {
        const int32_t high = (value + 128) >> 8;
        with_byte(13, from, writes(to), signed_field(high, 8));
        from = to;
        value -= high * 256;
    }
    if (value == 0) {
        move(to, from);
    } else if (value >= -1 && value < 16) {
        narrow(11, writes(to), from, std::max<int32_t>(value, 0));
    } else {
        with_byte(12, from, writes(to), signed_field(value, 8));
    }
}

constexpr void Assembler::load_literal(Register to, uint32_t address) {
    const int32_t words = int32_t(address - ((here_ + 3) & ~3U)) / 4;
    require(!is_writing() || (words < 0 && address % 4 == 0));
    put((distance(words, 17) & 0xFFFF) << 8 | writes(to) << 4 | 1, 3);
}

constexpr void Assembler::negate(Register to, Register from) {
    wide(0x60, writes(to), 0, from);
}

constexpr void Assembler::absolute(Register to, Register from) {
    wide(0x60, writes(to), 1, from);
}

constexpr void Assembler::leading_zeros(Register to, Register from) {
    wide(0x40, 15, from, writes(to));
}

constexpr void Assembler::sign_extend(Register to, Register from, unsigned bits) {
    wide(0x23, writes(to), from, bits - 8);
}

constexpr void Assembler::extract(Register to, Register from, unsigned first_bit, unsigned bits) {
    const uint32_t first = field(first_bit, 5);
    wide(field(bits - 1, 4) << 4 | 4 | first >> 4, writes(to), first & 15, from);
}

constexpr void Assembler::shift_by(Shift kind, Register to, Register from, unsigned count) {
    require(count < 32);
    if (count == 0) {
        move(to, from);
    } else if (kind == Shift::left && count == 1) {
        alu(Alu::add, to, from, from);
    } else if (kind == Shift::left) {
        wide(((32 - count) & 16) | 1, writes(to), from, (32 - count) & 15);
    } else if (kind == Shift::right_signed) {
        wide((count & 16) | 0x21, writes(to), count & 15, from);
    } else if (count < 16) {
        wide(0x41, writes(to), count, from);
    } else {
        extract(to, from, count, 32 - count);
    }
}

constexpr void Assembler::set_shift(Shift kind, Register count) {
    wide(0x40, kind == Shift::left ? 1 : 0, count, 0);
}

constexpr void Assembler::set_right_shift(unsigned count) {
    wide(0x40, 4, count & 15, field(count, 5) >> 4);
}

constexpr void Assembler::shift(Shift kind, Register to, Register from) {
    if (kind == Shift::left) {
        wide(0xA1, writes(to), from, 0);
    } else {
        wide(kind == Shift::right_signed ? 0xB1 : 0x91, writes(to), 0, from);
    }
}

// --- floating point

constexpr void Assembler::to_float(unsigned number, Register from) {
    wide(0xFA, number, from, 5);
}

constexpr void Assembler::from_float(Register to) {
    wide(0xFA, writes(to), 0, 4);
}

constexpr void Assembler::convert_to_float(Register from, bool is_signed) {
    wide(is_signed ? 0xCA : 0xDA, 0, from, 0);
}

constexpr void Assembler::float_op(FloatOp op) {
    wide(unsigned(op), 0, 0, 1);
}

constexpr void Assembler::test_nan() {
    wide(0x1B, 0, 0, 0);
}

constexpr void Assembler::move_if_flag(Register to, Register from) {
    wide(0xD3, writes(to), from, 0);
}

// --- memory

constexpr void Assembler::access(Access kind, Register value, Register base, uint32_t offset) {
    const unsigned scale = unsigned(kind) & 3;
    const bool is_store = (unsigned(kind) & 4) != 0;
    const unsigned t = is_store ? unsigned(value) : writes(value);
    require(offset % (1U << scale) == 0);
    if (scale == 2 && offset < 64) {
        narrow(is_store ? 9 : 8, offset >> scale, base, t);
    } else {
        with_byte(unsigned(kind), base, t, offset >> scale);
    }
}

// --- control

constexpr void Assembler::branch(Condition condition, Register s, Register t, uint32_t target) {
    const unsigned r = (unsigned(condition) / 2 + 1) % 4 + unsigned(condition) % 2 * 8;
    put(displacement(target, branch_bits) << 16 | r << 12 | s << 8 | t << 4 | 7, 3);
}

constexpr bool Assembler::can_compare(Condition condition, int32_t value) {
    if (condition >= Condition::disjoint) {
        return value != 0 && (uint32_t(value) & (uint32_t(value) - 1)) == 0;
    }
    const bool is_listed = index_of_constant(value) < branch_constants.size();
    return condition < Condition::below ? value == 0 || is_listed : value > 1 && is_listed;
}

constexpr void Assembler::branch_constant(Condition condition, Register s, int32_t value, uint32_t target) {
    require(can_compare(condition, value));
    const auto m = unsigned(condition);
    if (condition >= Condition::disjoint) {
        const auto bit = unsigned(std::bit_width(uint32_t(value))) - 1;
        const unsigned r = 6 + m % 2 * 8 + bit / 16;
        put(displacement(target, branch_bits) << 16 | r << 12 | s << 8 | bit % 16 << 4 | 7, 3);
        return;
    }
    if (value == 0) {
        put(displacement(target, zero_branch_bits) << 12 | s << 8 | m << 6 | 0x16, 3);
        return;
    }
    const unsigned opcode = condition < Condition::below ? m << 6 | 0x26 : (m - 2) << 6 | 0x36;
    put(displacement(target, branch_bits) << 16 | field(index_of_constant(value), 4) << 12 | s << 8 | opcode,
        3);
}

constexpr void Assembler::narrow_branch(Condition condition, Register s, uint32_t target) {
    const uint32_t ahead = is_writing() ? field(target - here_ - 4, 6) : 0;
    narrow(12, ahead & 15, s, 8 | field(unsigned(condition), 1) << 2 | ahead >> 4);
}

constexpr uint32_t Assembler::skip(Condition condition, Register s, Register t) {
    const uint32_t at = here_;
    branch(condition, s, t, at + 4);
    return at;
}

constexpr uint32_t Assembler::skip_constant(Condition condition, Register s, int32_t value) {
    const uint32_t at = here_;
    branch_constant(condition, s, value, at + 4);
    return at;
}

constexpr void Assembler::land(uint32_t branch) {
    const uint32_t ahead = field(here_ - branch - 4, branch_bits - 1);
    if (!is_writing() || has_failed_) {
        return;
    }
    uint8_t *bytes = &buffer_[branch - start_];
    const bool compares_with_zero = (bytes[0] & 0x3F) == 0x16;
    const uint32_t bits = ahead << (compares_with_zero ? 4 : 8);
    bytes[1] |= uint8_t(bits);
    bytes[2] |= uint8_t(bits >> 8);
}

constexpr void Assembler::jump(uint32_t target) {
    put(displacement(target, 18) << 6 | 6, 3);
}

constexpr void Assembler::jump_to(Register target) {
    wide(0, 0, target, 10);
}

constexpr void Assembler::call(uint32_t target) {
    require(!is_writing() || target % 4 == 0);
    written_ = ~0U;
    put(distance(int32_t(target - (here_ & ~3U) - 4) / 4, 18) << 6 | 5, 3);
}

constexpr void Assembler::call_to(Register target) {
    written_ = ~0U;
    wide(0, 0, target, 12);
}

constexpr void Assembler::ret() {
    narrow(13, 15, 0, 0);
}

// --- the windowed ABI

constexpr void Assembler::enter_window(uint32_t frame_bytes) {
    require(frame_bytes % 16 == 0);
    put(field(frame_bytes / 8, 12) << 12 | a1 << 8 | 0x36, 3);
}

constexpr void Assembler::call_window(Register target, Register first) {
    written_ = ~0U;
    wide(0, 0, target, 12 + first / 4);
}

constexpr void Assembler::leave_window() {
    narrow(13, 15, 0, 1);
}

} // namespace kube32::wasm::native
