// Encodes Xtensa instructions. A value that does not fit its field is never truncated: the assembler fails,
// and the module then runs as bytecode.
#pragma once

#include "kube32/base/bytes.hpp"

#include <cstdint>

namespace kube32::wasm::native {

enum Register : uint8_t { a0, a1, a2, a3, a4, a5, a6, a7, a8, a9, a10, a11, a12, a13, a14, a15 };

// `less` is signed and `below` is unsigned. Each is followed by its opposite.
enum class Condition : uint8_t { equal, unequal, less, not_less, below, not_below };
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

class Assembler {
  public:
    // Addresses are offsets in the file. Without a buffer it only measures, and targets may be wrong.
    void begin(uint32_t address, MutableBytes buffer = {});
    uint32_t here() const { return here_; }
    bool is_writing() const { return !buffer_.empty(); }
    bool has_failed() const { return has_failed_; }
    void require(bool holds) { has_failed_ = has_failed_ || !holds; }

    // Whether an instruction has written the register since `watch`. A call writes them all.
    void watch(Register which) { written_ &= ~(1U << which); }
    bool was_written(Register which) const { return (written_ >> which & 1) != 0; }

    // --- data
    void word(uint32_t value) { put(value, 4); }
    void align();

    // --- integers
    void alu(Alu op, Register to, Register s, Register t);
    void move(Register to, Register from);
    void move_constant(Register to, int32_t value);               // of 16 bits
    void add_constant(Register to, Register from, int32_t value); // see can_add
    static bool can_add(int32_t value) { return value >= -32768 && value < 32640; }
    void load_literal(Register to, uint32_t address);
    void negate(Register to, Register from);
    void absolute(Register to, Register from);
    void leading_zeros(Register to, Register from);
    void sign_extend(Register to, Register from, unsigned bits);
    void extract(Register to, Register from, unsigned first_bit, unsigned bits);
    void shift_by(Shift kind, Register to, Register from, unsigned count);
    void set_shift(Shift kind, Register count);
    void set_right_shift(unsigned count);
    void shift(Shift kind, Register to, Register from); // by the shift amount register

    // --- floating point
    void to_float(unsigned number, Register from);
    void from_float(Register to); // f0
    void convert_to_float(Register from, bool is_signed);
    void float_op(FloatOp op);
    void test_nan(); // of f0
    void move_if_flag(Register to, Register from);

    // --- memory
    void access(Access kind, Register value, Register base, uint32_t offset);
    void load(Register to, Register base, uint32_t offset) { access(Access::load32, to, base, offset); }
    void store(Register from, Register base, uint32_t offset) { access(Access::store32, from, base, offset); }

    // --- control
    static constexpr unsigned branch_bits = 8;
    static constexpr unsigned zero_branch_bits = 12;
    static constexpr int32_t narrow_branch_reach = 64;
    void branch(Condition condition, Register s, Register t, uint32_t target);
    // Whether one instruction can compare with the constant.
    static bool can_compare(Condition condition, int32_t value);
    void branch_constant(Condition condition, Register s, int32_t value, uint32_t target);
    void narrow_branch(Condition condition, Register s, uint32_t target); // compares with 0
    // A branch over the next few instructions, up to `land`.
    [[nodiscard]] uint32_t skip(Condition condition, Register s, Register t);
    [[nodiscard]] uint32_t skip_constant(Condition condition, Register s, int32_t value);
    void land(uint32_t branch);
    void jump(uint32_t target);
    void jump_to(Register target);
    void call(uint32_t target);
    void call_to(Register target);
    void ret();

    // --- the windowed ABI of the firmware
    void enter_window(uint32_t frame_bytes);
    void call_window(Register target); // callx12
    void leave_window();

  private:
    void put(uint32_t bits, unsigned bytes);
    void wide(unsigned op, unsigned r, unsigned s, unsigned t);
    void narrow(unsigned op, unsigned r, unsigned s, unsigned t);
    void with_byte(unsigned r, unsigned s, unsigned t, uint32_t byte);
    unsigned writes(Register which);
    uint32_t field(uint32_t value, unsigned bits);
    uint32_t signed_field(int32_t value, unsigned bits);
    uint32_t distance(int32_t value, unsigned bits) { return is_writing() ? signed_field(value, bits) : 0; }
    uint32_t displacement(uint32_t target, unsigned bits) {
        return distance(int32_t(target - here_ - 4), bits);
    }

    MutableBytes buffer_;
    uint32_t start_ = 0;
    uint32_t here_ = 0;
    uint32_t written_ = 0;
    bool has_failed_ = false;
};

} // namespace kube32::wasm::native
