// What each op does, as a function `do_LABEL`. The loop inlines it into the op's own handler, and into the
// handler of each superinstruction that contains the op. For interpreter.cpp alone.
#pragma once

#include "interpreter_machine.hpp"

namespace kube32::wasm {

namespace {

// An access outside the memory traps, unless Machine has its own `retry_LABEL`. Only loads do.
struct NoRetries {
#define AT(label)                                                                                            \
    [[gnu::always_inline]] static constexpr Retry retry_##label() {                                          \
        return Retry::none;                                                                                  \
    }
#define NONE
#include "interpreter_rows.inc"
};

struct Machine : Registers, NoRetries {
// --- the rows of the op table
#ifdef K32_FAR
// One exit for all: library calls inside the handlers would make the compiler spill registers.
#define FAR_OP(name, form)                                                                                   \
    OP(name##_##form) {                                                                                      \
        far_op = name;                                                                                       \
        return Flow::far_##form;                                                                             \
    }
#define FAR_BINARY(name) FAR_OP(name, ss) FAR_OP(name, as) FAR_OP(name, sa)
#define K32_BIN_FAR(family, name, opcode, cls, expression) FAR_BINARY(name)
#define K32_DIV_FAR(name, opcode, cls, guard, expression) FAR_BINARY(name)
#define K32_CMP_FAR(family, name, opcode, cls, expression) FAR_BINARY(name)
#define K32_BIN_WIDE(family, name, opcode, cls, expression) FORMS_##family(HANDLER, name, cls, expression)
#define K32_CMP_WIDE(family, name, opcode, cls, expression)                                                  \
    FORMS_##family(COMPARE_VALUE, name, cls, expression)
#define K32_UN_FAR(name, opcode, from, to, expression) FAR_OP(name, a)
#define K32_UNT_FAR(name, opcode, from, to, guard, expression) FAR_OP(name, a)
#endif
#define K32_BIN(family, name, opcode, cls, expression) BIN_##family(name, cls, expression)
#define K32_DIV(name, opcode, cls, guard, expression)                                                        \
    BIN_SS(DIVIDE, name, cls, (guard, expression))                                                           \
    BIN_AS(DIVIDE, name, cls, (guard, expression)) BIN_SA(DIVIDE, name, cls, (guard, expression))
#define FIRST(a, b) a
#define SECOND(a, b) b
#define DIVIDE(name, form, cls, both, xs, ys, units)                                                         \
    OP(name##_##form) {                                                                                      \
        const TYPE_##cls x = xs;                                                                             \
        const TYPE_##cls y = ys;                                                                             \
        FIRST both SET_##cls(SECOND both);                                                                   \
        NEXT(units);                                                                                         \
    }
#define K32_CMP(family, name, opcode, cls, expression) CMP_##family(name, cls, expression)
#define K32_UN(name, opcode, from, to, expression)                                                           \
    OP(name##_a) {                                                                                           \
        const TYPE_##from x = ACC_##from;                                                                    \
        SET_##to(expression);                                                                                \
        NEXT(1);                                                                                             \
    }
#define K32_UNT(name, opcode, from, to, guard, expression)                                                   \
    OP(name##_a) {                                                                                           \
        const TYPE_##from x = ACC_##from;                                                                    \
        guard SET_##to(expression);                                                                          \
        NEXT(1);                                                                                             \
    }
#define K32_LOAD(name, opcode, cls, type, expression)                                                        \
    LOAD_FORM(name, name, a, cls, type, expression, ACC_i32, pc[1], 2)                                       \
    LOAD_FORM(name, name, s, cls, type, expression, SLOT_i32(pc[1]), pc[2], 3)                               \
    LOAD_FORM(name, name, a0, cls, type, expression, ACC_i32, 0, 1)                                          \
    LOAD_FORM(name, name, s0, cls, type, expression, SLOT_i32(pc[1]), 0, 2)                                  \
    LOAD_FORM(name, name, k, cls, type, expression, LONG_i32(1), 0, 3)
#define STORE_FORMS(name, cls, type, zero, offset, more)                                                     \
    STORE_FORM(name, ss##zero, type, SLOT_i32(pc[1]), offset(3), SLOT_##cls(pc[2]), 3 + more)                \
    STORE_FORM(name, as##zero, type, ACC_i32, offset(2), SLOT_##cls(pc[1]), 2 + more)                        \
    STORE_FORM(name, sa##zero, type, SLOT_i32(pc[1]), offset(2), ACC_##cls, 2 + more)                        \
    STORE_FORM(name, si##zero, type, SLOT_i32(pc[1]), offset(3), SHORT_##cls(2), 3 + more)                   \
    STORE_FORM(name, ai##zero, type, ACC_i32, offset(2), SHORT_##cls(1), 2 + more)
#define IN_CODE(n) pc[n]
#define NO_OFFSET(n) 0
#define K32_STORE(name, opcode, cls, type)                                                                   \
    STORE_FORMS(name, cls, type, , IN_CODE, 1)                                                               \
    STORE_FORMS(name, cls, type, 0, NO_OFFSET, 0)                                                            \
    STORE_FORM(name, ks, type, LONG_i32(1), 0, SLOT_##cls(pc[3]), 4)                                         \
    STORE_FORM(name, ka, type, LONG_i32(1), 0, ACC_##cls, 3)                                                 \
    STORE_FORM(name, ki, type, LONG_i32(1), 0, SHORT_##cls(3), 4)
#define K32_STOREF(name, opcode, cls, type)                                                                  \
    STORE_FORM(name, sa, type, SLOT_i32(pc[1]), pc[2], bits_of(ACC_##cls), 3)
#include "ops.inc"

    OP(none) { return Flow::next; } // pads a short sequence

    // --- branches
    OP(unreachable) { return fail(Trap::unreachable); }
    OP(stack_exhausted) { return fail(Trap::stack); }
    OP(exit) { return Flow::exit; }
    OP(br) { JUMP(1); }
    OP(br_back) { JUMP_BACK(1); }
    OP(br_far) { return pc += 1 + ptrdiff_t(int32_t(constant32(pc + 1))), Flow::jumped; }
    OP(br_back_far) { return do_br_far(), use_fuel(); }
#define BRANCH_OPS(name, test, jump)                                                                         \
    OP(name##_a) {                                                                                           \
        if (ACC_i32 test) {                                                                                  \
            jump(1);                                                                                         \
        }                                                                                                    \
        NEXT(2);                                                                                             \
    }                                                                                                        \
    OP(name##_s) {                                                                                           \
        if (frame[pc[1]] test) {                                                                             \
            jump(2);                                                                                         \
        }                                                                                                    \
        NEXT(3);                                                                                             \
    }
    BRANCH_OPS(br_if, != 0, JUMP)
    BRANCH_OPS(br_unless, == 0, JUMP)
    BRANCH_OPS(br_if_back, != 0, JUMP_BACK)
    BRANCH_OPS(br_unless_back, == 0, JUMP_BACK)
#define STEP(name, by, other, units)                                                                         \
    OP(name) {                                                                                               \
        const uint32_t next = frame[pc[1]] + (by);                                                           \
        SET_i32(next);                                                                                       \
        frame[pc[1]] = next;                                                                                 \
        if (next != (other)) {                                                                               \
            JUMP_BACK(units);                                                                                \
        }                                                                                                    \
        NEXT(units + 1);                                                                                     \
    }
    STEP(step, SHORT_i32(2), 0, 3)
    STEP(step_down, uint32_t(-1), 0, 3)
    STEP(step_s, SHORT_i32(2), frame[pc[3]], 4)
    STEP(step_i, SHORT_i32(2), SHORT_i32(3), 4)
    OP(br_table) {
        pc += std::min<uint32_t>(ACC_i32, pc[1]);
        JUMP(2);
    }
    OP(br_table_far) {
        pc += 3 + 2 * size_t(std::min(ACC_i32, constant32(pc + 1)));
        return pc += int32_t(constant32(pc)), Flow::jumped;
    }

    // --- calls
    OP(ret) {
        pc = records->pc;
        frame = records->frame;
        records++;
        return Flow::jumped;
    }
#define RETURN_OP(name, cls)                                                                                 \
    OP(name) {                                                                                               \
        SET_##cls(SLOT_##cls(pc[1]));                                                                        \
        return do_ret();                                                                                     \
    }
    RETURN_OP(ret_32, i32)
    RETURN_OP(ret_64, i64)
    RETURN_OP(ret_f32, f32)
    RETURN_OP(ret_f64, f64)
    // `code` begins with the slots that the function needs. They include two records, so that the next call
    // can check before it writes.
    [[gnu::always_inline]] Flow call_code(const Unit *code, unsigned units) {
        uint32_t *callee = frame + pc[1];
        pc += units;
        if (__builtin_expect(callee + code[0] > reinterpret_cast<uint32_t *>(records), 0)) {
            return fail(Trap::stack);
        }
        *--records = {pc, frame};
        frame = callee;
        pc = code + 1;
        return use_fuel();
    }
    [[gnu::always_inline]] Flow call_import(uint32_t import, unsigned units) {
        uint32_t *arguments = frame + pc[1];
        pc += units;
        save();
        SET_i64(execution->host_call(*execution, import, arguments));
        return Flow::called;
    }
    OP(call) { return call_code(execution->functions[pc[2]], 3); }
    OP(call_host) { return call_import(pc[2], 3); }
    OP(call_indirect) {
        const Execution &x = *execution;
        const TableState &table = x.tables[pc[3]];
        const uint32_t index = frame[pc[2]];
        if (__builtin_expect(index >= table.size, 0)) {
            return fail(Trap::table_bounds);
        }
        const uint32_t function = table.entries[index];
        if (__builtin_expect(function == no_function, 0)) {
            return fail(Trap::null_element);
        }
        if (__builtin_expect(x.function_types[function] != pc[4], 0)) {
            return fail(Trap::signature);
        }
        if (__builtin_expect(function < x.imports, 0)) {
            return call_import(function, 5);
        }
        return call_code(x.functions[function - x.imports], 5);
    }

    // --- slots, constants and globals
    OP(enter) {
        uint32_t *at = frame + pc[1];
        for (uint32_t left = pc[2]; left != 0; left--) {
            *at++ = 0;
        }
        NEXT(3);
    }

    OP(enter_null) {
        uint32_t *at = frame + pc[1];
        for (uint32_t left = pc[2]; left != 0; left--) {
            *at++ = no_function;
        }
        NEXT(3);
    }

    OP(get_32) {
        SET_i32(SLOT_i32(pc[1]));
        NEXT(2);
    }
    OP(get_64) {
        SET_i64(SLOT_i64(pc[1]));
        NEXT(2);
    }
    OP(get_f32) {
        SET_f32(SLOT_f32(pc[1]));
        NEXT(2);
    }
    OP(get_f64) {
        SET_f64(SLOT_f64(pc[1]));
        NEXT(2);
    }
    OP(set_32) {
        PUT_i32(pc[1], ACC_i32);
        NEXT(2);
    }
    OP(set_64) {
        PUT_i64(pc[1], ACC_i64);
        NEXT(2);
    }
    OP(set_f32) {
        PUT_f32(pc[1], ACC_f32);
        NEXT(2);
    }
    OP(set_f64) {
        PUT_f64(pc[1], ACC_f64);
        NEXT(2);
    }
    OP(copy_32) {
        PUT_i32(pc[1], SLOT_i32(pc[2]));
        NEXT(3);
    }
    OP(copy_32_twice) {
        PUT_i32(pc[1], SLOT_i32(pc[2]));
        PUT_i32(pc[3], SLOT_i32(pc[4]));
        NEXT(5);
    }
    OP(copy_64) {
        PUT_i64(pc[1], SLOT_i64(pc[2]));
        NEXT(3);
    }
    OP(copy_n) {
        // Results move towards the front of the frame.
        uint32_t *to = frame + pc[1];
        const uint32_t *from = frame + pc[2];
        for (uint32_t left = pc[3]; left != 0; left--) {
            *to++ = *from++;
        }
        NEXT(4);
    }
    OP(const_32) {
        PUT_i32(pc[1], constant32(pc + 2));
        NEXT(4);
    }
    OP(const_32_i) {
        PUT_i32(pc[1], SHORT_i32(2));
        NEXT(3);
    }
    OP(const_64) {
        PUT_i64(pc[1], constant64(pc + 2));
        NEXT(6);
    }
    OP(const_64_i) {
        PUT_i64(pc[1], SHORT_i64(2));
        NEXT(3);
    }
    OP(const_a_i) {
        SET_i32(SHORT_i32(1));
        NEXT(2);
    }
    // The upper word of a 32-bit global stays 0.
    [[gnu::always_inline]] Word &low_word(Unit global) {
        return *reinterpret_cast<Word *>(execution->globals + global);
    }
    OP(global_get_32) {
        SET_i32(uint32_t(execution->globals[pc[1]]));
        NEXT(2);
    }
    OP(global_get_64) {
        SET_i64(execution->globals[pc[1]]);
        NEXT(2);
    }
    OP(global_get_f32) {
        SET_f32(float_of(uint32_t(execution->globals[pc[1]])));
        NEXT(2);
    }
    OP(global_get_f64) {
        SET_f64(double_of(execution->globals[pc[1]]));
        NEXT(2);
    }
    OP(global_set_32) {
        low_word(pc[2]) = SLOT_i32(pc[1]);
        NEXT(3);
    }
    OP(global_set_64) {
        execution->globals[pc[2]] = SLOT_i64(pc[1]);
        NEXT(3);
    }
    OP(global_set_32_a) {
        low_word(pc[1]) = ACC_i32;
        NEXT(2);
    }
    OP(global_set_64_a) {
        execution->globals[pc[1]] = ACC_i64;
        NEXT(2);
    }

    // --- fused arithmetic
    OP(offset) {
        uint32_t at = frame[pc[1]];
        if (__builtin_add_overflow(at, constant32(pc + 2), &at)) {
            return Flow::out_of_bounds;
        }
        SET_i32(at);
        NEXT(4);
    }
#define LOAD_SUM(name, type, form, address, units)                                                           \
    LOAD_FORM(name, (sizeof(type) == 4 ? i32_load : i32_load8_u), form, i32, type, m, uint32_t(address), 0,  \
              units)
#define LOAD_SUMS(name, type)                                                                                \
    LOAD_SUM(name, type, si, frame[pc[1]] + SHORT_i32(2), 3)                                                 \
    LOAD_SUM(name, type, sw, frame[pc[1]] + LONG_i32(2), 4)                                                  \
    LOAD_SUM(name, type, ai, ACC_i32 + SHORT_i32(1), 2)                                                      \
    LOAD_SUM(name, type, aw, ACC_i32 + LONG_i32(1), 3)
    LOAD_SUMS(load_32, uint32_t)
    LOAD_SUMS(load_8, uint8_t)
    BOTH(index, s, i32, x + y, SLOT_i32(pc[1]) << pc[2], LONG_i32(3), 5)
    BOTH(index, a, i32, x + y, ACC_i32 << pc[1], LONG_i32(2), 4)
    LOAD_SUM(load_index, uint32_t, s, (SLOT_i32(pc[1]) << pc[2]) + LONG_i32(3), 5)
    LOAD_SUM(load_index, uint32_t, a, (ACC_i32 << pc[1]) + LONG_i32(2), 4)
#define STORE_SUM(name, form, type, value)                                                                   \
    STORE_FORM(name, form, type, uint32_t(frame[pc[1]] + SHORT_i32(2)), 0, value, 4)
    STORE_SUM(store_32_sum, s, uint32_t, SLOT_i32(pc[3]))
    STORE_SUM(store_32_sum, i, uint32_t, SHORT_i32(3))
    STORE_SUM(store_8_sum, s, uint8_t, SLOT_i32(pc[3]))
    STORE_SUM(store_8_sum, i, uint8_t, SHORT_i32(3))
#define SHIFTED(name, shift, expression)                                                                     \
    BOTH(name, s, i32, expression, SLOT_i32(pc[1]) shift pc[2], SLOT_i32(pc[3]), 4)                          \
    BOTH(name, a, i32, expression, ACC_i32 shift pc[1], SLOT_i32(pc[2]), 3)
    SHIFTED(add_shl, <<, x + y)
    SHIFTED(xor_shl, <<, x ^ y)
    SHIFTED(xor_shr, >>, x ^ y)
#define PRODUCT_i32(x, y) ((x) * (y))
#define PRODUCT_f32(x, y) float_of(bits_of(product(x, y)))
#define MUL_ADD(name, form, cls, expression, xs, ys, units)                                                  \
    BOTH(name, form, cls, expression, PRODUCT_##cls(xs, ys), SLOT_##cls(pc[units]), units + 1)
    FORMS_C(MUL_ADD, mul_add_i32, i32, x + y)
    FORMS_F(MUL_ADD, mul_add_f32, f32, sum(x, y))
#define WITH_CONSTANT(name, expression)                                                                      \
    BIN_SI(BOTH, name, i32, expression) BIN_AI(BOTH, name, i32, expression)
    WITH_CONSTANT(sub_from, y - x)
    WITH_CONSTANT(shl_of, y << (x & 31))
    WITH_CONSTANT(div_s_by, quotient_s(x, y))
    WITH_CONSTANT(div_u_by, quotient_u(x, y))
    WITH_CONSTANT(rem_s_by, remainder_s(x, y))
    WITH_CONSTANT(rem_u_by, remainder_u(x, y))
#ifdef __XTENSA__
#define SELECTED(condition, first, second) ((condition) != 0 ? (first) : (second))
#else
#define SELECTED(condition, first, second) without_branch(condition, first, second)
#endif
#define SELECT(name, cls, condition, first, second, units)                                                   \
    OP(name) {                                                                                               \
        SET_##cls(SELECTED(condition, first, second));                                                       \
        NEXT(units);                                                                                         \
    }                                                                                                        \
    OP(name##_to) {                                                                                          \
        SET_##cls(SELECTED(condition, first, second));                                                       \
        PUT_##cls(pc[units], ACC_##cls);                                                                     \
        NEXT(units + 1);                                                                                     \
    }
    SELECT(select_32_a, i32, ACC_i32, SLOT_i32(pc[1]), SLOT_i32(pc[2]), 3)
    SELECT(select_32_a_is, i32, ACC_i32, SHORT_i32(1), SLOT_i32(pc[2]), 3)
    SELECT(select_32_a_si, i32, ACC_i32, SLOT_i32(pc[1]), SHORT_i32(2), 3)
    SELECT(select_32_a_ii, i32, ACC_i32, SHORT_i32(1), SHORT_i32(2), 3)
    SELECT(select_32_s, i32, frame[pc[1]], SLOT_i32(pc[2]), SLOT_i32(pc[3]), 4)
    SELECT(select_64_a, i64, ACC_i32, SLOT_i64(pc[1]), SLOT_i64(pc[2]), 3)
    SELECT(select_64_s, i64, frame[pc[1]], SLOT_i64(pc[2]), SLOT_i64(pc[3]), 4)

// --- ops that a function outside the loop runs
#define SLOW(name, slot, first, second, units)                                                               \
    OP(name) {                                                                                               \
        uint32_t *operands = frame + (slot);                                                                 \
        const uint32_t one = first;                                                                          \
        const uint32_t two = second;                                                                         \
        pc += units;                                                                                         \
        save();                                                                                              \
        SET_i64(execution->slow(*execution, op_##name, operands, one, two));                                 \
        return Flow::called;                                                                                 \
    }
    SLOW(memory_size, 0, 0, 0, 1)
    SLOW(memory_grow, pc[1], 0, 0, 2)
    SLOW(memory_copy, pc[1], 0, 0, 2)
    SLOW(memory_fill, pc[1], 0, 0, 2)
    SLOW(memory_init, pc[1], pc[2], 0, 3)
    SLOW(data_drop, 0, pc[1], 0, 2)
    SLOW(table_get, pc[1], pc[2], 0, 3)
    SLOW(table_set, pc[1], pc[2], 0, 3)
    SLOW(table_size, 0, pc[1], 0, 2)
    SLOW(table_grow, pc[1], pc[2], 0, 3)
    SLOW(table_fill, pc[1], pc[2], 0, 3)
    SLOW(table_copy, pc[1], pc[2], pc[3], 4)
    SLOW(table_init, pc[1], pc[2], pc[3], 4)
    SLOW(elem_drop, 0, pc[1], 0, 2)

    // Repeats a load in the constant segment. False if it is outside that too.
    template <bool writes_slot> INLINED bool load_constant() {
#define K32_LOAD(name, opcode, cls, type, expression)                                                        \
    if (missed_row == name) {                                                                                \
        const Constants &constants = execution->constants;                                                   \
        if (__builtin_expect(!constants.holds(missed_address, sizeof(type)), 0)) {                           \
            return false;                                                                                    \
        }                                                                                                    \
        const type m = from_memory<type>(constants.at(missed_address));                                      \
        const TYPE_##cls result = expression;                                                                \
        SET_##cls(result);                                                                                   \
        if constexpr (writes_slot) {                                                                         \
            PUT_##cls(after_missed[-1], result);                                                             \
        }                                                                                                    \
        pc = after_missed;                                                                                   \
        return true;                                                                                         \
    }
#include "ops.inc"
        return false;
    }
};

} // namespace

} // namespace kube32::wasm
