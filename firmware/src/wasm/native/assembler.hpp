// Encodes Xtensa instructions. A value that does not fit its field is never truncated: the assembler fails,
// and the module then runs as bytecode.
#pragma once

#include "kube32/base/bytes.hpp"

#include <cstdint>

namespace kube32::wasm::native {

enum Register : uint8_t { a0, a1, a2, a3, a4, a5, a6, a7, a8, a9, a10, a11, a12, a13, a14, a15 };

// `less` is signed and `below` is unsigned. Two numbers overlap if they share a set bit. Each condition is
// followed by its opposite.
enum class Condition : uint8_t { equal, unequal, less, not_less, below, not_below, disjoint, overlap };
constexpr Condition opposite(Condition condition) {
    return Condition(unsigned(condition) ^ 1);
}

// Instructions with three registers, by their fields op2 and op1.
enum class Alu : uint8_t {
    bit_and = 0x10,
    bit_or = 0x20,
    bit_xor = 0x30,
    add = 0x80,
    addx2 = 0x90, // 2 * s + t
    addx4 = 0xA0,
    addx8 = 0xB0,
    sub = 0xC0,
    funnel = 0x81, // s:t, shifted right by the shift amount register
    set_below = 0x62,
    set_less = 0x72,
    mul = 0x82,
    mul_high = 0xA2,
    div_u = 0xC2,
    div_s = 0xD2,
    rem_u = 0xE2,
    rem_s = 0xF2,
    min_u = 0x63,
    max_u = 0x73,
    move_if_zero = 0x83,
    move_unless_zero = 0x93,
};

enum class Shift : uint8_t { left, right_signed, right_unsigned };

// Instructions on f0 and f1. Arithmetic sets f0, and a comparison sets the flag b0.
enum class FloatOp : uint8_t {
    add = 0x0A,
    sub = 0x1A,
    mul = 0x2A,
    equal = 0x2B,
    less = 0x4B,
    at_most = 0x6B
};

// Loads and stores, by their field r.
enum class Access : uint8_t { load8, load16, load32, store8 = 4, store16, store32, load16_signed = 9 };

constexpr bool fits_signed(int32_t value, unsigned bits) {
    return value >= -(1 << (bits - 1)) && value < 1 << (bits - 1);
}

// Its larger functions would take more flash if they were inlined.
class Assembler {
  public:
    // Addresses are offsets in the file. Without a buffer it only measures, and targets may be wrong.
    constexpr void begin(uint32_t address, MutableBytes buffer = {});
    constexpr uint32_t here() const { return here_; }
    constexpr bool is_writing() const { return !buffer_.empty(); }
    constexpr bool has_failed() const { return has_failed_; }
    [[gnu::always_inline]] constexpr void require(bool holds) {
        if (!holds) {
            has_failed_ = true;
        }
    }

    // Whether an instruction has written the register since `watch`. A call writes them all.
    constexpr void watch(Register which) { written_ &= ~(1U << which); }
    constexpr bool was_written(Register which) const { return (written_ >> which & 1) != 0; }

    // --- data
    constexpr void word(uint32_t value) { put(value, 4); }
    constexpr void byte(uint8_t value) { put(value, 1); }
    [[gnu::noinline]] constexpr void align();

    // --- integers
    [[gnu::noinline]] constexpr void alu(Alu op, Register to, Register s, Register t);
    [[gnu::noinline]] constexpr void move(Register to, Register from);
    [[gnu::noinline]] constexpr void move_constant(Register to, int32_t value);               // of 16 bits
    [[gnu::noinline]] constexpr void add_constant(Register to, Register from, int32_t value); // see can_add
    static constexpr bool can_add(int32_t value) { return value >= -32768 && value < 32640; }
    constexpr void load_literal(Register to, uint32_t address);
    constexpr void negate(Register to, Register from);
    constexpr void absolute(Register to, Register from);
    constexpr void leading_zeros(Register to, Register from);
    [[gnu::noinline]] constexpr void sign_extend(Register to, Register from, unsigned bits);
    [[gnu::noinline]] constexpr void extract(Register to, Register from, unsigned first_bit, unsigned bits);
    [[gnu::noinline]] constexpr void shift_by(Shift kind, Register to, Register from, unsigned count);
    constexpr void set_shift(Shift kind, Register count);
    [[gnu::noinline]] constexpr void set_right_shift(unsigned count);
    [[gnu::noinline]] constexpr void shift(Shift kind, Register to,
                                           Register from); // by the shift amount register

    // --- floating point
    constexpr void to_float(unsigned number, Register from);
    constexpr void from_float(Register to); // f0
    constexpr void convert_to_float(Register from, bool is_signed);
    constexpr void float_op(FloatOp op);
    constexpr void test_nan(); // of f0
    constexpr void move_if_flag(Register to, Register from);

    // --- memory
    [[gnu::noinline]] constexpr void access(Access kind, Register value, Register base, uint32_t offset);
    constexpr void load(Register to, Register base, uint32_t offset) {
        access(Access::load32, to, base, offset);
    }
    constexpr void store(Register from, Register base, uint32_t offset) {
        access(Access::store32, from, base, offset);
    }

    // --- control
    static constexpr unsigned branch_bits = 8;
    static constexpr unsigned zero_branch_bits = 12;
    static constexpr int32_t narrow_branch_reach = 64;
    [[gnu::noinline]] constexpr void branch(Condition condition, Register s, Register t, uint32_t target);
    // Whether one instruction can compare with the constant.
    [[gnu::noinline]] static constexpr bool can_compare(Condition condition, int32_t value);
    [[gnu::noinline]] constexpr void branch_constant(Condition condition, Register s, int32_t value,
                                                     uint32_t target);
    constexpr void narrow_branch(Condition condition, Register s, uint32_t target); // compares with 0
    // A branch over the next few instructions, up to `land`.
    [[nodiscard, gnu::noinline]] constexpr uint32_t skip(Condition condition, Register s, Register t);
    [[nodiscard, gnu::noinline]] constexpr uint32_t skip_constant(Condition condition, Register s,
                                                                  int32_t value);
    [[gnu::noinline]] constexpr void land(uint32_t branch);
    [[gnu::noinline]] constexpr void jump(uint32_t target);
    constexpr void jump_to(Register target);
    [[gnu::noinline]] constexpr void call(uint32_t target);
    constexpr void call_to(Register target);
    constexpr void ret();

    // --- the windowed ABI of the firmware
    constexpr void enter_window(uint32_t frame_bytes);
    constexpr void call_window(Register target, Register first); // the callee's window begins at a8 or a12
    constexpr void leave_window();

  private:
    [[gnu::noinline]] constexpr void put(uint32_t bits, unsigned bytes);
    [[gnu::noinline]] constexpr void wide(unsigned op, unsigned r, unsigned s, unsigned t);
    [[gnu::noinline]] constexpr void narrow(unsigned op, unsigned r, unsigned s, unsigned t);
    [[gnu::noinline]] constexpr void with_byte(unsigned r, unsigned s, unsigned t, uint32_t byte);
    constexpr unsigned writes(Register which);
    constexpr uint32_t field(uint32_t value, unsigned bits);
    [[gnu::noinline]] constexpr uint32_t signed_field(int32_t value, unsigned bits);
    constexpr uint32_t distance(int32_t value, unsigned bits) {
        return is_writing() ? signed_field(value, bits) : 0;
    }
    constexpr uint32_t displacement(uint32_t target, unsigned bits) {
        return distance(int32_t(target - here_ - 4), bits);
    }

    MutableBytes buffer_;
    uint32_t start_ = 0;
    uint32_t here_ = 0;
    uint32_t written_ = 0;
    bool has_failed_ = false;
};

} // namespace kube32::wasm::native

// GCC warns that a constexpr definition, which is also inline, follows a declaration with `noinline`.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wattributes"
#include "assembler_encoding.hpp"
#pragma GCC diagnostic pop
