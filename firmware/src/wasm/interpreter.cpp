// The interpreter: one function, one label for each op, entered once for each call from the host. Frames of
// WebAssembly lie on the pod's own stack, never on the C stack. Accumulator, code pointer and frame stay in
// registers.
#include "execution.hpp"

#include "arithmetic.hpp"
#include "memory_access.hpp"
#include "ops.hpp"

#include <array>

#if defined(__clang__) || defined(__SANITIZE_ADDRESS__) || defined(KUBE32_DISPATCH_TABLE)
#define K32_BY_TABLE 1
#endif
// A board's build says whether the loop lies in IRAM, by ESP-IDF's name for it: it is faster there, and IRAM
// is heap.
#if KUBE32_INTERPRETER_IN_IRAM
#define K32_PLACE __attribute__((section(".iram1.interpreter")))
#else
#define K32_PLACE
#endif
#ifdef K32_FAR
#include "far.hpp"
#endif
#include "interpreter_forms.hpp"

namespace kube32::wasm {

namespace {

using Wide [[gnu::aligned(4), gnu::may_alias]] = uint64_t;
using SlotFloat [[gnu::may_alias]] = float;

// Constants in the code: one unit, or two or four that need not be aligned.
[[gnu::always_inline]] inline uint32_t constant32(const Unit *at) {
    if constexpr (sizeof(Unit) == 4) {
        return at[0];
    } else {
#ifdef K32_WORDS_ANYWHERE
        return from_memory<uint32_t>(reinterpret_cast<const uint8_t *>(at));
#elif defined(__XTENSA__)
        return uint32_t(at[0]) | uint32_t(at[1]) << 16;
#else
        return load_le<uint32_t>(reinterpret_cast<const uint8_t *>(at));
#endif
    }
}
[[gnu::always_inline]] inline uint64_t constant64(const Unit *at) {
    return constant32(at) | uint64_t(constant32(at + 2)) << 32;
}

// Fast accesses lie below this; others are looked at exactly. So one comparison serves all sizes.
inline size_t fast_limit(const Execution &x) {
    return x.memory_bytes >= 7 ? x.memory_bytes - 7 : 0;
}

// Without an Execution it gives the codes of ops.
Trap interpret(Execution *given, OpCodes *codes);

#ifdef K32_BY_TABLE
constexpr auto numbers = [] {
    std::array<int32_t, OPS> made = {
#define AT(label) 0
#define NONE OpCodes::none
#include "interpreter_rows.inc"
    };
    for (int32_t op = 0; op < OPS; op++) {
        made[size_t(op)] += made[size_t(op)] == OpCodes::none ? 0 : op;
    }
    return made;
}();
#else
// Codes of ops are distances from here.
[[gnu::always_inline]] inline const char *start_of_code() {
    return reinterpret_cast<const char *>(&interpret);
}
#endif

} // namespace

Trap run(Execution &x) {
    return interpret(&x, nullptr);
}

OpCodes op_codes() {
#ifdef K32_BY_TABLE
    return {numbers.data(), 0};
#else
    OpCodes codes{};
    interpret(nullptr, &codes);
    return codes;
#endif
}

namespace {

K32_PLACE __attribute__((noinline, noclone)) Trap interpret(Execution *given,
                                                            [[maybe_unused]] OpCodes *codes) {
#ifdef K32_BY_TABLE
    static const void *const labels[] = {
#define AT(label) &&label
#define NONE &&nowhere
#include "interpreter_rows.inc"
    };
#else
    // Constants: differences of labels are known when the program is linked, and lie in flash on a board.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wpointer-arith"
#define AT(label) int32_t(static_cast<const char *>(&&label) - static_cast<const char *>(&&exit))
#define NONE OpCodes::none
    static const int32_t distances[] = {
#include "interpreter_rows.inc"
    };
#pragma GCC diagnostic pop
    if (given == nullptr) {
        *codes = {distances, int32_t(static_cast<const char *>(&&exit) - start_of_code())};
        return Trap::none;
    }
    const char *base;
    RELOAD_BASE();
#endif

#ifdef __XTENSA__
    Execution *volatile execution = given; // on the stack: the registers are for what each op needs
#else
    Execution *const execution = given;
#endif
    const Unit *pc = given->pc;
    uint32_t *frame = given->frame;
    uint8_t *memory = given->memory;
    size_t limit = fast_limit(*given);
    int32_t fuel = given->fuel;
    CallRecord *records = given->records;
    // A call that goes on finds the result of the host function that paused it in the accumulator.
#ifdef __XTENSA__
    uint32_t low = uint32_t(given->result);
    uint32_t high = uint32_t(given->result >> 32);
#else
    uint64_t integer = given->result;
    float single = 0;
    double twice = 0;
#endif
    Trap trap;
    uint32_t *frame_at;
    const Unit *code_at;
    uint32_t host_at;
    uint64_t bits;
#ifdef K32_FAR
    unsigned far_op;
#endif
    GO();
#ifdef K32_BY_TABLE
next:
    goto *labels[*pc];
#endif

#ifdef K32_FAR
// One way out for all: the loop makes no call of its own, so its registers stay where they are.
#define FAR_OP(n, where)                                                                                     \
    {                                                                                                        \
        far_op = n;                                                                                          \
        goto where;                                                                                          \
    }
#define FAR_BINARY(name)                                                                                     \
    name##_ss : FAR_OP(name, far_ss) name##_as : FAR_OP(name, far_as) name##_sa : FAR_OP(name, far_sa)
#define K32_BIN_FAR(family, name, opcode, cls, expression) FAR_BINARY(name)
#define K32_DIV_FAR(name, opcode, cls, guard, expression) FAR_BINARY(name)
#define K32_CMP_FAR(family, name, opcode, cls, expression) FAR_BINARY(name)
#define K32_BIN_WIDE(family, name, opcode, cls, expression) FORMS_##family(HANDLER, name, cls, expression)
#define K32_CMP_WIDE(family, name, opcode, cls, expression)                                                  \
    FORMS_##family(COMPARE_VALUE, name, cls, expression)
#define K32_UN_FAR(name, opcode, from, to, expression) name##_a : FAR_OP(name, far_a)
#define K32_UNT_FAR(name, opcode, from, to, guard, expression) name##_a : FAR_OP(name, far_a)
#endif
#define K32_BIN(family, name, opcode, cls, expression) BIN_##family(name, cls, expression)
#define K32_DIV(name, opcode, cls, guard, expression)                                                        \
    BIN_SS(DIVIDE, name, cls, (guard, expression))                                                           \
    BIN_AS(DIVIDE, name, cls, (guard, expression)) BIN_SA(DIVIDE, name, cls, (guard, expression))
#define FIRST(a, b) a
#define SECOND(a, b) b
#define DIVIDE(name, form, cls, both, xs, ys, units)                                                         \
    name##_##form : {                                                                                        \
        const TYPE_##cls x = xs;                                                                             \
        const TYPE_##cls y = ys;                                                                             \
        FIRST both SET_##cls(SECOND both);                                                                   \
        NEXT(units);                                                                                         \
    }
#define K32_CMP(family, name, opcode, cls, expression) CMP_##family(name, cls, expression)
#define K32_UN(name, opcode, from, to, expression)                                                           \
    name##_a : {                                                                                             \
        const TYPE_##from x = ACC_##from;                                                                    \
        SET_##to(expression);                                                                                \
        NEXT(1);                                                                                             \
    }
#define K32_UNT(name, opcode, from, to, guard, expression)                                                   \
    name##_a : {                                                                                             \
        const TYPE_##from x = ACC_##from;                                                                    \
        guard SET_##to(expression);                                                                          \
        NEXT(1);                                                                                             \
    }
#define K32_LOAD(name, opcode, cls, type, expression)                                                        \
    LOAD_FORMS(name, cls, type, expression, a, ACC_i32, 2)                                                   \
    LOAD_FORMS(name, cls, type, expression, s, SLOT_i32(pc[1]), 3)
#define K32_STORE(name, opcode, cls, type)                                                                   \
    STORE_FORM(name, cls, type, ss, SLOT_i32(pc[1]), SLOT_##cls(pc[2]), 4)                                   \
    STORE_FORM(name, cls, type, as, ACC_i32, SLOT_##cls(pc[1]), 3)                                           \
    STORE_FORM(name, cls, type, sa, SLOT_i32(pc[1]), ACC_##cls, 3)                                           \
    STORE_FORM(name, cls, type, si, SLOT_i32(pc[1]), SHORT_##cls(2), 4)                                      \
    STORE_FORM(name, cls, type, ai, ACC_i32, SHORT_##cls(1), 3)
#define K32_STOREF(name, opcode, cls, type)                                                                  \
    STORE_FORM(name, cls, type, sa, SLOT_i32(pc[1]), bits_of(ACC_##cls), 3)
#include "ops.inc"

#ifdef K32_BY_TABLE
nowhere:
#endif
stack_exhausted:
    goto trap_stack;
unreachable:
    trap = Trap::unreachable;
    goto trapped;
exit:
    trap = Trap::none;
    goto leave;
poll:
    pc += 1;
    if (__builtin_expect(--fuel <= 0, 0)) {
        goto look;
    }
    GO();

br:
    JUMP(1);
br_back:
    JUMP_BACK(1);
br_far:
    pc += 1;
    pc += int32_t(constant32(pc));
    GO();
br_back_far:
    pc += 1;
    pc += int32_t(constant32(pc));
    if (__builtin_expect(--fuel <= 0, 0)) {
        goto look;
    }
    GO();
#define BRANCH_OPS(name, condition_a, condition_s, jump)                                                     \
    name##_a : if (condition_a) {                                                                            \
        jump(1);                                                                                             \
    }                                                                                                        \
    NEXT(2);                                                                                                 \
    name##_s : if (condition_s) {                                                                            \
        jump(2);                                                                                             \
    }                                                                                                        \
    NEXT(3);
    BRANCH_OPS(br_if, ACC_i32 != 0, frame[pc[1]] != 0, JUMP)
    BRANCH_OPS(br_unless, ACC_i32 == 0, frame[pc[1]] == 0, JUMP)
    BRANCH_OPS(br_if_back, ACC_i32 != 0, frame[pc[1]] != 0, JUMP_BACK)
    BRANCH_OPS(br_unless_back, ACC_i32 == 0, frame[pc[1]] == 0, JUMP_BACK)
#define STEP(name, by, other, units)                                                                         \
    name:                                                                                                    \
    {                                                                                                        \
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
br_table:
    {
        uint32_t index = ACC_i32;
        index = index < pc[1] ? index : pc[1];
        pc += 2 + index;
        pc += SignedUnit(*pc);
        GO();
    }
br_table_far:
    {
        uint32_t index = ACC_i32;
        const uint32_t count = constant32(pc + 1);
        index = index < count ? index : count;
        pc += 3 + 2 * size_t(index);
        pc += int32_t(constant32(pc));
        GO();
    }

ret_32:
    SET_i32(SLOT_i32(pc[1]));
    goto ret;
ret_64:
    SET_i64(SLOT_i64(pc[1]));
    goto ret;
ret_f32:
    SET_f32(SLOT_f32(pc[1]));
    goto ret;
ret_f64:
    SET_f64(SLOT_f64(pc[1]));
ret:
    pc = records->pc;
    frame = records->frame;
    records++;
    GO();

call_indirect:
    {
        const Execution &pod = *execution;
        const TableState &table = pod.tables[pc[3]];
        const uint32_t index = frame[pc[2]];
        if (index >= table.size) {
            goto trap_table_bounds;
        }
        const uint32_t function = table.entries[index];
        if (function == no_function) {
            goto trap_null_element;
        }
        if (pod.function_types[function] != pc[4]) {
            goto trap_signature;
        }
        frame_at = frame + pc[1];
        pc += 5;
        if (function < pod.imports) {
            host_at = function;
            goto enter_host;
        }
        code_at = pod.functions[function - pod.imports];
        goto enter_function;
    }
call:
    {
        uint32_t *callee = frame + pc[1];
        const Unit *target = execution->functions[pc[2]];
        pc += 3;
        frame_at = callee;
        code_at = target;
    }
enter_function:
    // The room that the function wants: slots, and two records, so that the next call can look before it
    // writes.
    if (__builtin_expect(frame_at + code_at[0] > reinterpret_cast<uint32_t *>(records), 0)) {
        goto trap_stack;
    }
    records--;
    records->pc = pc;
    records->frame = frame;
    frame = frame_at;
    pc = code_at + 1;
    if (__builtin_expect(--fuel <= 0, 0)) {
        goto look;
    }
    GO();
call_host:
    frame_at = frame + pc[1];
    host_at = pc[2];
    pc += 3;
enter_host:
    KEEP();
    bits = execution->host_call(*execution, host_at, frame_at);
    goto back;
enter:
    {
        uint32_t *at = frame + pc[1];
        for (uint32_t left = pc[2]; left != 0; left--) {
            *at++ = 0;
        }
        NEXT(3);
    }

enter_null:
    {
        uint32_t *at = frame + pc[1];
        for (uint32_t left = pc[2]; left != 0; left--) {
            *at++ = no_function;
        }
        NEXT(3);
    }

get_32:
    SET_i32(SLOT_i32(pc[1]));
    NEXT(2);
get_64:
    SET_i64(SLOT_i64(pc[1]));
    NEXT(2);
get_f32:
    SET_f32(SLOT_f32(pc[1]));
    NEXT(2);
get_f64:
    SET_f64(SLOT_f64(pc[1]));
    NEXT(2);
set_32:
    PUT_i32(pc[1], ACC_i32);
    NEXT(2);
set_64:
    PUT_i64(pc[1], ACC_i64);
    NEXT(2);
set_f32:
    PUT_f32(pc[1], ACC_f32);
    NEXT(2);
set_f64:
    PUT_f64(pc[1], ACC_f64);
    NEXT(2);
copy_32:
    PUT_i32(pc[1], SLOT_i32(pc[2]));
    NEXT(3);
copy_32_twice:
    PUT_i32(pc[1], SLOT_i32(pc[2]));
    PUT_i32(pc[3], SLOT_i32(pc[4]));
    NEXT(5);
copy_64:
    PUT_i64(pc[1], SLOT_i64(pc[2]));
    NEXT(3);
copy_n:
    {
        // Results move towards the front of the frame.
        uint32_t *to = frame + pc[1];
        const uint32_t *from = frame + pc[2];
        for (uint32_t left = pc[3]; left != 0; left--) {
            *to++ = *from++;
        }
        NEXT(4);
    }
const_32:
    PUT_i32(pc[1], constant32(pc + 2));
    NEXT(4);
const_32_i:
    PUT_i32(pc[1], SHORT_i32(2));
    NEXT(3);
const_64:
    PUT_i64(pc[1], constant64(pc + 2));
    NEXT(6);
const_64_i:
    PUT_i64(pc[1], SHORT_i64(2));
    NEXT(3);
const_a_i:
    SET_i32(SHORT_i32(1));
    NEXT(2);
offset:
    {
        uint32_t at = frame[pc[1]];
        if (__builtin_add_overflow(at, constant32(pc + 2), &at)) {
            goto trap_memory_bounds;
        }
        SET_i32(at);
        NEXT(4);
    }
#define LOAD_SUM(name, type, form, address, units)                                                           \
    name##_##form : {                                                                                        \
        const uint32_t at = (address);                                                                       \
        INSIDE(sizeof(type))                                                                                 \
        SET_i32(from_memory<type>(memory + at));                                                             \
        NEXT(units);                                                                                         \
    }                                                                                                        \
    name##_##form##_to : {                                                                                   \
        const uint32_t at = (address);                                                                       \
        INSIDE(sizeof(type))                                                                                 \
        SET_i32(from_memory<type>(memory + at));                                                             \
        PUT_i32(pc[units], ACC_i32);                                                                         \
        NEXT(units + 1);                                                                                     \
    }
#define LOAD_SUMS(name, type)                                                                                \
    LOAD_SUM(name, type, si, frame[pc[1]] + SHORT_i32(2), 3)                                                 \
    LOAD_SUM(name, type, sw, frame[pc[1]] + LONG_i32(2), 4)                                                  \
    LOAD_SUM(name, type, ai, ACC_i32 + SHORT_i32(1), 2)                                                      \
    LOAD_SUM(name, type, aw, ACC_i32 + LONG_i32(1), 3)
    LOAD_SUMS(load_32, uint32_t)
    LOAD_SUMS(load_8, uint8_t)
    LOAD_SUM(load_32, uint32_t, at, LONG_i32(1), 3)
    BOTH(index, s, i32, x + y, SLOT_i32(pc[1]) << pc[2], LONG_i32(3), 5)
    BOTH(index, a, i32, x + y, ACC_i32 << pc[1], LONG_i32(2), 4)
    LOAD_SUM(load_index, uint32_t, s, (SLOT_i32(pc[1]) << pc[2]) + LONG_i32(3), 5)
    LOAD_SUM(load_index, uint32_t, a, (ACC_i32 << pc[1]) + LONG_i32(2), 4)
    BOTH(xorshift, left, i32, x ^ y, ACC_i32, x << pc[1], 2)
    BOTH(xorshift, right, i32, x ^ y, ACC_i32, x >> pc[1], 2)
#define STORE_SUM(name, type, value)                                                                         \
    name:                                                                                                    \
    {                                                                                                        \
        const uint32_t at = frame[pc[1]] + SHORT_i32(2);                                                     \
        INSIDE(sizeof(type))                                                                                 \
        to_memory<type>(memory + at, type(value));                                                           \
        NEXT(4);                                                                                             \
    }
    STORE_SUM(store_32_sum_s, uint32_t, SLOT_i32(pc[3]))
    STORE_SUM(store_32_sum_i, uint32_t, SHORT_i32(3))
    STORE_SUM(store_8_sum_s, uint8_t, SLOT_i32(pc[3]))
    STORE_SUM(store_8_sum_i, uint8_t, SHORT_i32(3))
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
#define K32_PAIR(name, first, units, statements, second, label)                                              \
    name:                                                                                                    \
    {                                                                                                        \
        statements pc += units;                                                                              \
        goto label;                                                                                          \
    }
#include "pairs.inc"
select_32_a:
    SET_i32(ACC_i32 != 0 ? SLOT_i32(pc[1]) : SLOT_i32(pc[2]));
    NEXT(3);
select_64_a:
    SET_i64(ACC_i32 != 0 ? SLOT_i64(pc[1]) : SLOT_i64(pc[2]));
    NEXT(3);
select_32_s:
    SET_i32(frame[pc[1]] != 0 ? SLOT_i32(pc[2]) : SLOT_i32(pc[3]));
    NEXT(4);
select_64_s:
    SET_i64(frame[pc[1]] != 0 ? SLOT_i64(pc[2]) : SLOT_i64(pc[3]));
    NEXT(4);
global_get_32:
    SET_i32(uint32_t(execution->globals[pc[1]]));
    NEXT(2);
global_get_64:
    SET_i64(execution->globals[pc[1]]);
    NEXT(2);
global_get_f32:
    SET_f32(float_of(uint32_t(execution->globals[pc[1]])));
    NEXT(2);
global_get_f64:
    SET_f64(double_of(execution->globals[pc[1]]));
    NEXT(2);
global_set_32:
    execution->globals[pc[2]] = SLOT_i32(pc[1]);
    NEXT(3);
global_set_64:
    execution->globals[pc[2]] = SLOT_i64(pc[1]);
    NEXT(3);
global_set_32_a:
    execution->globals[pc[1]] = ACC_i32;
    NEXT(2);
global_set_64_a:
    execution->globals[pc[1]] = ACC_i64;
    NEXT(2);

#define SLOW(name, slot, first, second, units)                                                               \
    name:                                                                                                    \
    {                                                                                                        \
        uint32_t *operands = frame + (slot);                                                                 \
        const uint32_t one = first;                                                                          \
        const uint32_t two = second;                                                                         \
        pc += units;                                                                                         \
        KEEP();                                                                                              \
        bits = execution->slow(*execution, op_##name, operands, one, two);                                   \
        goto back;                                                                                           \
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

#ifdef K32_FAR
far_ss:
    execution->x = SLOT_i64(pc[1]); // also of operands of one slot: what lies behind them is not looked at
    execution->y = SLOT_i64(pc[2]);
    pc += 3;
    goto far_away;
far_as:
    execution->x = ACC_i64;
    execution->y = SLOT_i64(pc[1]);
    pc += 2;
    goto far_away;
far_sa:
    execution->x = SLOT_i64(pc[1]);
    execution->y = ACC_i64;
    pc += 2;
    goto far_away;
far_a:
    execution->x = ACC_i64;
    pc += 1;
far_away:
    KEEP();
    bits = far(far_op, *execution);
    goto back;
#endif
look:
    KEEP();
    bits = execution->poll(*execution);
back:
    // Whoever was called has the registers; what it may have changed is read anew.
    RELOAD();
    trap = execution->trap;
    if (__builtin_expect(trap != Trap::none, 0)) {
        goto leave;
    }
    SET_i64(bits);
    GO();

trap_memory_bounds:
    trap = Trap::memory_bounds;
    goto trapped;
trap_table_bounds:
    trap = Trap::table_bounds;
    goto trapped;
trap_stack:
    trap = Trap::stack;
    goto trapped;
trap_null_element:
    trap = Trap::null_element;
    goto trapped;
trap_signature:
    trap = Trap::signature;
    goto trapped;
trap_integer_overflow:
    trap = Trap::integer_overflow;
    goto trapped;
trap_divide_by_zero:
    trap = Trap::divide_by_zero;
    goto trapped;
trap_conversion: // not every way to compile the loop has conversions that fail here
    __attribute__((unused));
    trap = Trap::conversion;
trapped: // storing less than this costs calls more registers
    KEEP();
    execution->is_at_fault = true;
leave:
    execution->fuel = fuel;
    execution->result = ACC_i64;
    execution->single = bits_of(ACC_f32);
    execution->twice = bits_of(ACC_f64);
    return trap;
}

} // namespace

} // namespace kube32::wasm
