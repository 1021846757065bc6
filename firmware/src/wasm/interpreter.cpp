// The interpreter's loop: one function with a label for each op and each superinstruction, entered once for
// each call from the host. WebAssembly frames lie on the pod's own stack, never on the C stack.
#include "interpreter_ops.hpp"

// On Xtensa an opcode is its handler's offset, which saves an instruction in each op. Elsewhere it is an
// index in a table, which costs nothing and allows more than 64 KiB of handlers.
#ifndef __XTENSA__
#define K32_BY_TABLE 1
#endif
// A board's build says whether the loop lies in IRAM, by ESP-IDF's name for it: it is faster there, and IRAM
// is heap.
#if KUBE32_INTERPRETER_IN_IRAM
#define K32_PLACE __attribute__((section(".iram1.interpreter")))
#else
#define K32_PLACE
#endif
#ifndef PROFILE
#define PROFILE(call) // firmware/profile defines it
#endif

#if defined(__clang__) || defined(__SANITIZE_ADDRESS__) || defined(KUBE32_SHARED_DISPATCH)
#define K32_ONE_JUMP 1 // such builds would take minutes with a jump for each op
#define GO() goto next
#define RELOAD_BASE()
#elif defined(K32_BY_TABLE)
#define GO() goto *base[*m.pc]
#define RELOAD_BASE()                                                                                        \
    base = labels;                                                                                           \
    asm volatile("" : "+r"(base))
#else
#define GO() goto *(base + *m.pc)
#define RELOAD_BASE()                                                                                        \
    base = start_of_code();                                                                                  \
    asm volatile("" : "+r"(base)) // kept in a register, not computed again in each op
#endif
#ifdef K32_FAR
#define FAR_CASES                                                                                            \
    case Flow::far_ss:                                                                                       \
        goto far_ss;                                                                                         \
    case Flow::far_as:                                                                                       \
        goto far_as;                                                                                         \
    case Flow::far_sa:                                                                                       \
        goto far_sa;                                                                                         \
    case Flow::far_a:                                                                                        \
        goto far_a;
#else
#define FAR_CASES
#endif
// Runs one op, and falls through if the next instruction follows.
#define RUN(label)                                                                                           \
    PROFILE(step(#label));                                                                                   \
    switch (m.do_##label()) {                                                                                \
    case Flow::jumped:                                                                                       \
        PROFILE(end_trace());                                                                                \
        GO();                                                                                                \
    case Flow::poll:                                                                                         \
        goto on_poll;                                                                                        \
    case Flow::out_of_bounds:                                                                                \
        goto label##_outside;                                                                                \
    case Flow::trapped:                                                                                      \
        goto on_trap;                                                                                        \
    case Flow::called:                                                                                       \
        goto on_return;                                                                                      \
    case Flow::exit:                                                                                         \
        goto on_exit;                                                                                        \
        FAR_CASES                                                                                            \
    default:                                                                                                 \
        break;                                                                                               \
    }
// The macro of a frequent handler is a comma, which makes `yes` the third argument.
#include "frequent_handlers.inc"
#define IF_FREQUENT(label, yes, no) THIRD(K32_FREQUENT_##label, yes, no, )
#define THIRD(...) THIRD_OF(__VA_ARGS__)
#define THIRD_OF(first, second, third, ...) third
#define KEEP(...) __VA_ARGS__
#define OMIT(...)

namespace kube32::wasm {

namespace {

// Without an Execution it gives the codes of ops.
Trap interpret(Execution *given, OpCodes *codes);

#ifndef K32_BY_TABLE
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
    OpCodes codes{};
#ifndef K32_BY_TABLE
    interpret(nullptr, &codes);
#endif
    return codes;
}

namespace {

K32_PLACE __attribute__((noinline, noclone)) Trap interpret(Execution *given,
                                                            [[maybe_unused]] OpCodes *codes) {
#define JOINED(a, b, c, d) a##__##b##__##c##__##d
#ifdef K32_BY_TABLE
    [[maybe_unused]] const void *const *base;
#else
    const char *base;
#endif
    Machine m{};
#ifdef __XTENSA__
    Execution *const volatile on_stack = given;
    m.execution = {&on_stack};
#else
    m.execution = given;
#endif
    goto start;

    // The frequent handlers come first. Between the others, they would take 16 KiB of instruction cache.
#define HANDLE(label, ...) IF_FREQUENT(label, KEEP, OMIT)(label : __VA_ARGS__ GO();)
#include "interpreter_handlers.inc"
#define HANDLE(label, ...) IF_FREQUENT(label, OMIT, KEEP)(label : __VA_ARGS__ GO();)
#include "interpreter_handlers.inc"

    // An op's own handler shares this with all superinstructions that contain the op. Their later
    // instructions have kept their opcodes, so a dispatch continues them.
#define AT(label)                                                                                            \
    label##_outside : switch (m.retry_##label()) {                                                           \
    case Retry::load:                                                                                        \
        goto on_missed_load;                                                                                 \
    case Retry::load_to_slot:                                                                                \
        goto on_missed_load_to_slot;                                                                         \
    default:                                                                                                 \
        goto on_out_of_bounds;                                                                               \
    }
#define NONE
#include "interpreter_rows.inc"
on_missed_load:
    if (!m.load_constant<false>()) {
        goto on_out_of_bounds;
    }
    PROFILE(end_trace());
    GO();
on_missed_load_to_slot:
    if (!m.load_constant<true>()) {
        goto on_out_of_bounds;
    }
    PROFILE(end_trace());
    GO();

    // The table follows the handlers, because GCC 14 checks each computed goto against every label whose
    // address has been taken before it. With the table first, parsing this function takes minutes.
start:
#ifdef K32_BY_TABLE
    static const void *const labels[] = {
#define AT(label) &&label,
#define NONE &&unreachable,
#include "interpreter_rows.inc"
#define K32_SEQUENCE(a, b, c, d) &&JOINED(a, b, c, d),
#include "sequences.inc"
    };
#else
    // Constants: differences of labels are known when the program is linked, and lie in flash on a board.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wpointer-arith"
#define DISTANCE(label) uint16_t(static_cast<const char *>(&&label) - static_cast<const char *>(&&exit)),
    static const uint16_t distances[] = {
#define AT(label) DISTANCE(label)
#define NONE 0,
#include "interpreter_rows.inc"
#define K32_SEQUENCE(a, b, c, d) DISTANCE(JOINED(a, b, c, d))
#include "sequences.inc"
    };
#pragma GCC diagnostic pop
    if (given == nullptr) {
        *codes = {distances, uint16_t(static_cast<const char *>(&&exit) - start_of_code())};
        return Trap::none;
    }
#endif
    RELOAD_BASE();
    m.restore();
    // A resumed call finds the result of the host function that paused it in the accumulator.
    m.set_bits(given->result);
    GO();
#ifdef K32_ONE_JUMP
next:
    PROFILE(dispatch(*m.pc));
    goto *labels[*m.pc];
#endif

#ifdef K32_FAR
far_ss:
    m.far_operands(m.wide_slot(1), m.wide_slot(2), 3);
    goto far_away;
far_as:
    m.far_operands(m.bits(), m.wide_slot(1), 2);
    goto far_away;
far_sa:
    m.far_operands(m.wide_slot(1), m.bits(), 2);
    goto far_away;
far_a:
    m.execution->x = m.bits();
    m.pc += 1;
far_away:
    m.save();
    m.set_bits(far(m.far_op, *m.execution));
    goto on_return;
#endif
on_poll:
    m.save();
    m.set_bits(m.execution->poll(*m.execution));
on_return:
    PROFILE(end_trace());
    m.restore();
    RELOAD_BASE();
    if (__builtin_expect(m.execution->trap != Trap::none, 0)) {
        return m.execution->trap;
    }
    GO();

none_outside:
on_out_of_bounds:
    m.execution->trap = Trap::memory_bounds;
on_trap:
    m.save();
    m.execution->is_at_fault = true;
    PROFILE(end_trace());
    return m.execution->trap;
on_exit:
    PROFILE(end_trace());
    m.save_result();
    return Trap::none;
}

} // namespace

} // namespace kube32::wasm
