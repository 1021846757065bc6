// Numbers and memory of the translator: which form of an op does it with the least work.
#include "translator.hpp"

#include <utility>

namespace kube32::wasm {

namespace {

constexpr bool is_integer(uint8_t type) {
    return type == i32 || type == i64;
}

// Whether value + 1 is still greater than value, for the comparison `op`.
bool can_increase(unsigned op, uint64_t value) {
    switch (op) {
    case i32_lt_s:
    case i32_ge_s:
        return uint32_t(value) != 0x7FFFFFFFu;
    case i32_lt_u:
    case i32_ge_u:
        return uint32_t(value) != 0xFFFFFFFFu;
    case i64_lt_s:
    case i64_ge_s:
        return value != ~0ull >> 1;
    case i64_lt_u:
    case i64_ge_u:
        return value != ~0ull;
    default:
        return false;
    }
}

uint64_t narrowed(uint8_t type, uint64_t value) {
    return is_wide(type) ? value : uint32_t(value);
}

} // namespace

bool FunctionTranslator::numeric_op(const Numeric &row) {
    switch (row.kind) {
    case Numeric::unary:
        return unary(row);
    case Numeric::load:
        return load(row);
    case Numeric::store:
        return store(row);
    default:
        break;
    }
    Operand y = pop(row.operand);
    Operand x = pop(row.operand);
    if (error_) {
        return false;
    }
    unsigned number = row.op;
    if (row.kind == Numeric::swapped) {
        // x > c is x >= c + 1 and x <= c is x < c + 1: the constant stays where it can be in the code.
        if (y.kind == Operand::constant && can_increase(number, y.value)) {
            y.value = narrowed(y.type, y.value + 1);
            number = inverse(number);
        } else {
            std::swap(x, y);
        }
    }
    if (x.kind == Operand::constant && y.kind != Operand::constant) {
        if (can_increase(number, x.value)) {
            // c < y is y >= c + 1.
            x.value = narrowed(x.type, x.value + 1);
            number = inverse(number);
            std::swap(x, y);
        } else if (commutes(row.family)) {
            std::swap(x, y);
        }
    }
    if (y.kind == Operand::constant) {
        simplify(number, y);
    }
    binary(*row_of(number, row), number, x, y);
    return !error_;
}

const Numeric *FunctionTranslator::row_of(unsigned number, const Numeric &row) const {
    if (number == row.op) {
        return &row;
    }
    switch (number) { // what `simplify` makes
    case i32_add:
        return numeric(0x6A);
    case i64_add:
        return numeric(0x7C);
    case i32_rotl:
        return numeric(0x77);
    case i64_rotl:
        return numeric(0x89);
    default:
        return &row; // a comparison of the same family
    }
}

void FunctionTranslator::simplify(unsigned &number, Operand &y) {
    switch (number) {
    case i32_sub:
    case i64_sub:
        number = number == i32_sub ? unsigned(i32_add) : unsigned(i64_add);
        y.value = narrowed(y.type, 0 - y.value);
        break;
    case i32_rotr:
    case i64_rotr:
        number = number == i32_rotr ? unsigned(i32_rotl) : unsigned(i64_rotl);
        y.value = (0 - y.value) & (is_wide(y.type) ? 63 : 31);
        break;
    case i32_shl:
    case i32_shr_s:
    case i32_shr_u:
    case i32_rotl:
        y.value &= 31;
        break;
    case i64_shl:
    case i64_shr_s:
    case i64_shr_u:
    case i64_rotl:
        y.value &= 63;
        break;
    default:
        break;
    }
}

// Subtracts from or shifts a 16-bit constant, or divides by a positive one. False if this is none of these.
bool FunctionTranslator::with_constant(unsigned number, Operand x, Operand y) {
    unsigned fused;
    if (number == i32_sub || number == i32_shl) {
        fused = number == i32_sub ? op_sub_from_si : op_shl_of_si;
        std::swap(x, y);
    } else if (number >= i32_div_s && number <= i32_rem_u && int32_t(y.value) > 0) {
        fused = op_div_s_by_si + 4 * ((number - i32_div_s) / FORMS);
    } else {
        return false;
    }
    if (x.kind == Operand::constant || y.kind != Operand::constant || !is_short(i32, y.value)) {
        return false;
    }
    const bool from_accumulator = in_accumulator(x);
    free_accumulator();
    const uint32_t at = here();
    fused += from_accumulator ? 2 : 0;
    op(fused);
    if (!from_accumulator) {
        unit(x.place);
    }
    unit(uint32_t(y.value) & 0xFFFF);
    can_write_slot(at, fused + 1);
    push_accumulator(i32);
    return true;
}

void FunctionTranslator::binary(const Numeric &row, unsigned number, Operand x, Operand y) {
    const uint8_t type = row.operand;
    const bool compares = row.kind == Numeric::compare || row.kind == Numeric::swapped;
    if (!live_) {
        push_constant(row.result, 0);
        return;
    }
    const bool short_y =
        y.kind == Operand::constant && is_integer(type) && is_short(type, y.value) && (row.forms & bit(SI));
    const bool long_y = !short_y && y.kind == Operand::constant && (row.forms & bit(SW));
    // `not` of a comparison that was just made is the other comparison.
    if (number == i32_eq && short_y && y.value == 0 && x.kind == Operand::accumulator &&
        newest_is_compare() && inverse(compare_op_) != none_op) {
        compare_op_ = inverse(compare_op_);
        code_[start_ + compare_at_] = Unit(compare_op_);
        push_accumulator(i32);
        return;
    }
    if (with_constant(number, x, y)) {
        return;
    }
    free_accumulator();
    settle_constant_only(x);
    if (!short_y && !long_y) {
        settle_constant_only(y);
    }
    unsigned form = SS;
    if (short_y || long_y) {
        form = in_accumulator(x) ? (short_y ? AI : AW) : (short_y ? SI : SW);
    } else if (in_accumulator(x)) {
        form = AS;
        if (y.kind == Operand::accumulator) {
            std::swap(x, y); // both hold the same value
        }
    } else if (in_accumulator(y)) {
        if (row.forms & bit(SA)) {
            form = SA;
        } else {
            std::swap(x, y); // families without SA commute
            form = AS;
        }
    }
    const bool is_address = number == i32_add && more() && (body_[at_] == 0x28 || body_[at_] == 0x2D);
    if (form == AS && x.kind == Operand::accumulator &&
        (combine(number, y.place) || (is_address && add_before_constant(y.place)))) {
        push_accumulator(row.result);
        return;
    }
    if (number == i32_add && (short_y || long_y) && x.kind == Operand::accumulator &&
        add_to_shifted(uint32_t(y.value))) {
        push_accumulator(i32);
        return;
    }
    const uint32_t at = here();
    op(number + form);
    if (form == SS || form == SA || form == SI || form == SW) {
        unit(x.place);
    }
    if (form == SS || form == AS) {
        unit(y.place);
    } else if (short_y) {
        unit(uint32_t(y.value) & 0xFFFF);
    } else if (long_y) {
        long_unit(uint32_t(y.value));
        if (is_wide(type)) {
            long_unit(uint32_t(y.value >> 32));
        }
    }
    if (compares && row.family != 'X') {
        remember_compare(at, number + form);
    } else if (!compares && row.kind == Numeric::binary && has_to(row.family)) {
        const bool commuting = commutes(row.family) && form == SS;
        can_write_slot(at, number + form + TO, number + form + IN, commuting);
    }
    push_accumulator(row.result);
}

bool FunctionTranslator::unary(const Numeric &row) {
    Operand x = pop(row.operand);
    if (error_) {
        return false;
    }
    const unsigned number = row.op;
    const bool retyped = number == i32_wrap_i64 || number == i32_reinterpret_f32 ||
                         number == i64_reinterpret_f64 || number == f32_reinterpret_i32 ||
                         number == f64_reinterpret_i64;
    if (!live_) {
        push_constant(row.result, 0);
    } else if (retyped && x.kind != Operand::accumulator) {
        // The same bits in the same slot.
        push(row.result, x.kind, x.place, number == i32_wrap_i64 ? uint32_t(x.value) : x.value);
    } else if (number == i32_wrap_i64) {
        // The low word of the accumulator. The producing instruction must not take over a later write to a
        // slot: it would write two.
        forget_newest();
        push_accumulator(i32);
    } else {
        bring(x);
        free_accumulator();
        op(number);
        push_accumulator(row.result);
    }
    return !error_;
}

bool FunctionTranslator::memory_argument(unsigned bytes, uint32_t &offset) {
    const uint32_t alignment = u32();
    if (error_) {
        return false;
    }
    if (alignment & 0x40) {
        return feature("several memories");
    }
    if (alignment > 3 || 1u << alignment > bytes) {
        return fail("alignment must not be larger than natural");
    }
    offset = u32();
    if (!error_ && !module_.has_memory) {
        return fail("the module declares no memory");
    }
    return !error_;
}

// Whether the address is in the accumulator. A constant comes here only if adding the offset overflows.
bool FunctionTranslator::put_address(Operand &address, uint32_t &offset) {
    if (offset <= 0xFFFF && address.kind != Operand::constant) {
        return in_accumulator(address);
    }
    settle_constant(address);
    free_accumulator();
    op(op_offset);
    unit(address.place);
    long_unit(offset);
    offset = 0;
    forget();
    held_ = i32;
    return true;
}

// A memory access that was fused with the computation of its address is the one that traps.
void FunctionTranslator::claim_trap() {
    if (wanted_ == to_at_) {
        found_ = uint32_t(instruction_at_);
    }
}

bool FunctionTranslator::load(const Numeric &row) {
    uint32_t offset = 0;
    if (!memory_argument(row.bytes, offset)) {
        return false;
    }
    Operand address = pop(i32);
    if (error_) {
        return false;
    }
    if (!live_) {
        push_constant(row.result, 0);
        return true;
    }
    const bool plain = row.result == i32 && (row.op == i32_load || row.op == i32_load8_u);
    if (plain && offset == 0 && address.kind == Operand::accumulator &&
        load_from_sum(row.op == i32_load ? op_load_32_si : op_load_8_si)) {
        claim_trap();
        push_accumulator(i32);
        return true;
    }
    const uint64_t fixed_address = uint64_t(uint32_t(address.value)) + offset;
    const bool is_fixed = address.kind == Operand::constant && fixed_address <= UINT32_MAX;
    const bool from_accumulator = !is_fixed && put_address(address, offset);
    free_accumulator();
    const uint32_t at = here();
    const unsigned number = row.op + (is_fixed      ? LOAD_K
                                      : offset == 0 ? (from_accumulator ? LOAD_A0 : LOAD_S0)
                                                    : (from_accumulator ? LOAD_A : LOAD_S));
    op(number);
    if (is_fixed) {
        long_unit(uint32_t(fixed_address));
    } else if (!from_accumulator) {
        unit(address.place);
    }
    if (!is_fixed && offset != 0) {
        unit(offset);
    }
    if (row.extend == Numeric::whole) {
        can_write_slot(at, number + LOAD_TO);
    } else {
        op(row.extend == Numeric::sign ? i64_extend_i32_s : i64_extend_i32_u);
    }
    push_accumulator(row.result);
    return true;
}

// `value` is no constant, or one of 16 bits.
void FunctionTranslator::store_at(const Numeric &row, uint32_t address, Operand &value) {
    const bool floating = row.operand == f32 || row.operand == f64;
    if (floating && value.kind == Operand::accumulator) {
        settle(value);
    }
    const unsigned form = value.kind == Operand::constant      ? STORE_KI
                          : !floating && in_accumulator(value) ? STORE_KA
                                                               : STORE_KS;
    op(row.op + form);
    long_unit(address);
    if (form != STORE_KA) {
        unit(form == STORE_KI ? uint32_t(value.value) & 0xFFFF : value.place);
    }
}

bool FunctionTranslator::store(const Numeric &row) {
    uint32_t offset = 0;
    if (!memory_argument(row.bytes, offset)) {
        return false;
    }
    Operand value = pop(row.operand);
    Operand address = pop(i32);
    if (error_ || !live_) {
        return !error_;
    }
    const uint8_t width = row.bytes == 8 ? i64 : i32; // how the bits lie in slots
    const bool short_value = value.kind == Operand::constant && is_short(width, value.value);
    const bool floating = row.operand == f32 || row.operand == f64;
    if (value.kind == Operand::constant && !short_value) {
        settle(value);
    }
    if (offset == 0 && address.kind == Operand::accumulator && (row.bytes == 1 || row.bytes == 4)) {
        const unsigned fused = row.bytes == 4 ? op_store_32_sum_s : op_store_8_sum_s;
        if (store_to_sum(fused + short_value, short_value ? uint32_t(value.value) & 0xFFFF : value.place)) {
            claim_trap();
            return true;
        }
    }
    const uint64_t fixed_address = uint64_t(uint32_t(address.value)) + offset;
    if (address.kind == Operand::constant && fixed_address <= UINT32_MAX) {
        store_at(row, uint32_t(fixed_address), value);
        return true;
    }
    if (value.kind == Operand::accumulator && (offset > 0xFFFF || address.kind == Operand::constant)) {
        settle(value); // the address needs the accumulator
    }
    const bool from_accumulator = put_address(address, offset);
    unsigned form;
    if (short_value) {
        form = from_accumulator ? AI : SI;
    } else if (from_accumulator) {
        form = AS;
    } else {
        form = in_accumulator(value) ? SA : SS;
    }
    const bool has_offset = offset != 0 || (floating && form == SA);
    unsigned number = row.op + form + (has_offset ? 0 : STORE_0);
    if (floating && form == SA) {
        number = row.operand == f32 ? f32_store : f64_store;
    }
    op(number);
    if (form == SS || form == SA || form == SI) {
        unit(address.place);
    }
    if (short_value) {
        unit(uint32_t(value.value) & 0xFFFF);
    } else if (form != SA) {
        unit(value.place);
    }
    if (has_offset) {
        unit(offset);
    }
    return true;
}

} // namespace kube32::wasm
