// References, tables and blocks of memory: instructions that the interpreter leaves to a function.
#include "translator.hpp"

namespace kube32::wasm {

bool FunctionTranslator::slow(unsigned number, Bytes operands, uint8_t result,
                              std::initializer_list<uint32_t> extra) {
    if (live_ && height() >= top().height + operands.size()) {
        settle_top(operands.size());
    }
    if (!pop_all(operands)) {
        return false;
    }
    free_accumulator();
    op(number);
    if (!operands.empty()) {
        unit(slots_);
    }
    for (const uint32_t value : extra) {
        unit(value);
    }
    forget();
    if (result != none) {
        push_any(result);
    }
    return true;
}

bool FunctionTranslator::reference(uint8_t opcode) {
    static constexpr uint8_t get[] = {i32};
    static constexpr uint8_t set[] = {i32, funcref};
    if (opcode == 0x25 || opcode == 0x26) {
        const uint32_t table = u32();
        if (table >= module_.tables.size()) {
            return fail("no such table");
        }
        return opcode == 0x25 ? slow(op_table_get, get, funcref, {table})
                              : slow(op_table_set, set, none, {table});
    }
    if (opcode == 0xD0) {
        const uint8_t type = value_type(byte());
        if (!error_ && type != funcref) {
            return fail("invalid reference type");
        }
        push_constant(funcref, no_function);
        return !error_;
    }
    if (opcode == 0xD1) {
        Operand x = pop(none);
        if (!error_ && x.type != none && x.type != funcref) {
            return fail("type mismatch: expected a reference");
        }
        x.type = i32;
        const Operand null{i32, Operand::constant, slots_, 0, no_function};
        binary(*numeric(0x46), i32_eq, x, null);
        return !error_;
    }
    const uint32_t function = u32();
    if (error_ || function >= module_.function_types.size()) {
        return fail("no such function");
    }
    if (!module_.can_escape(function)) {
        return fail("undeclared function reference");
    }
    push_constant(funcref, function);
    return true;
}

bool FunctionTranslator::prefixed() {
    const uint32_t sub = u32();
    if (error_) {
        return false;
    }
    if (sub < 8) {
        return numeric_op(*numeric(0xFC00 + sub));
    }
    if (sub > 17) {
        return sub <= 22 ? feature("wide arithmetic") : fail("invalid opcode");
    }
    return bulk(sub);
}

bool FunctionTranslator::bulk(uint32_t sub) {
    static constexpr uint8_t three[] = {i32, i32, i32};
    static constexpr uint8_t table_fill[] = {i32, funcref, i32};
    static constexpr uint8_t table_grow[] = {funcref, i32};
    enum { init = 8, drop, copy, fill, table_init, elem_drop, table_copy, grow, size };
    if (sub <= fill) {
        const uint32_t segment = sub <= drop ? u32() : 0;
        if (sub <= drop && !error_ && (!data_count_ || segment >= *data_count_)) {
            return fail(data_count_ ? "no such data segment"
                                    : "the instruction requires a data count section");
        }
        if (sub == drop) {
            return !error_ && slow(op_data_drop, {}, none, {segment});
        }
        for (uint32_t i = 0; i < (sub == copy ? 2u : 1u); i++) {
            if (byte() != 0) {
                return error_ ? false : feature("several memories");
            }
        }
        if (!module_.has_memory) {
            return fail("the module declares no memory");
        }
        return sub == init   ? slow(op_memory_init, three, none, {segment})
               : sub == copy ? slow(op_memory_copy, three, none, {})
                             : slow(op_memory_fill, three, none, {});
    }
    const uint32_t first = u32();
    const bool of_segment = sub == table_init || sub == elem_drop;
    const bool two = sub == table_init || sub == table_copy;
    const uint32_t second = two ? u32() : 0;
    if (error_) {
        return false;
    }
    if (of_segment && first >= module_.element_segments.size()) {
        return fail("no such element segment");
    }
    if ((!of_segment && first >= module_.tables.size()) || (two && second >= module_.tables.size())) {
        return fail("no such table");
    }
    switch (sub) {
    case table_init:
        return slow(op_table_init, three, none, {second, first});
    case elem_drop:
        return slow(op_elem_drop, {}, none, {first});
    case table_copy:
        return slow(op_table_copy, three, none, {first, second});
    case grow:
        return slow(op_table_grow, table_grow, i32, {first});
    case size:
        return slow(op_table_size, {}, i32, {first});
    default:
        return slow(op_table_fill, table_fill, none, {first});
    }
}

} // namespace kube32::wasm
