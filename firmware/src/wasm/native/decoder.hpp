// Reads the interpreter's bytecode. Its many forms and fusions become one or two steps of a few kinds.
#pragma once

#include "../ops.hpp"

#include "kube32/wasm/module.hpp"

namespace kube32::wasm::native {

struct Source {
    enum Kind : uint8_t { absent, accumulator, slot, constant };
    Kind kind = absent;
    bool is_wide = false;
    uint32_t low = 0; // the slot, or the constant's low word
    uint32_t high = 0;
};

enum class Action : uint8_t {
    unsupported,
    get,        // a
    move,       // a to the slot `result`; the accumulator stays
    move_slots, // `number` slots from a to b
    fill,       // `number` slots from b with the constant a
    unary,      // op(a)
    binary,     // op(a, b)
    compare,    // op(a, b)
    extract,    // the bits of a from `number`, under the mask b
    shift_add,  // (a << number) + b
    add_offset, // a + number, which traps if it wraps
    select,     // c != 0 ? a : b
    load,       // op from a + number
    store,      // b to a + number
    global_get, // the global `number`
    global_set, // a to the global `number`
    slow,       // op with the slots from `number`, and the immediates a and b
    call,       // the function a, with a frame from the slot `number`
    indirect,   // the entry a of table 0, whose type must be b, with a frame from the slot `number`
    branch,     // to `target` if op(a, b); for i32_and, if whether a and b share a bit is `number`
    // These are not followed by the next instruction.
    jump,  // to `target`
    table, // to case a of `number`; op is the bytecode's op, and `target` its first entry
    ret,   // a single result is in the accumulator
    unreachable,
};

struct Step {
    Action action = Action::unsupported;
    uint8_t bytes = 0;  // of a memory access
    bool wraps = false; // its address is a sum modulo 2^32
    uint16_t op = 0;    // the first op of a row of ops.inc
    uint32_t number = 0;
    uint32_t target = 0;
    uint32_t arguments = 0; // at most so many slots are the operands of a call or a slow op
    Source a;
    Source b;
    Source c;
    Source result; // a slot means that slot and the accumulator

    bool reads_accumulator() const;
    bool reads_slot(uint32_t slot) const; // as a word, in a, b or c
    bool writes_accumulator() const { return result.kind != Source::absent && action != Action::move; }
};

struct Instruction {
    std::array<Step, 2> steps;
    unsigned count = 0;
    uint32_t next = 0; // the unit after it

    const Step *begin() const { return steps.data(); }
    const Step *end() const { return steps.data() + count; }
    const Step &last() const { return steps[count - 1]; }
    bool continues() const { return last().action < Action::jump; }
};

class Decoder {
  public:
    explicit Decoder(const Module &module) : module_(module) {}
    // Builds its tables. False without memory.
    [[nodiscard]] bool prepare();

    // `function` counts the functions that the module defines.
    void open(uint32_t function);
    uint32_t units() const { return units_; }
    uint32_t frame_slots() const { return code_[0]; }
    const FuncType &type() const { return *type_; }
    static constexpr uint32_t first_unit = 1;

    // The result is valid until the next call.
    const Instruction &decode(uint32_t unit);
    // Where a table continues. The last of its `number + 1` cases is the default.
    uint32_t case_target(const Step &table, uint32_t index) const;

  private:
    unsigned op_of(Unit opcode) const;
    uint32_t unit() { return at_ < units_ ? code_[at_++] : 0; }
    uint32_t long_at(uint32_t at) const { return code_[at] | uint32_t(code_[at + 1]) << 16; }
    uint32_t long_unit();
    uint32_t target() { return start_ + uint32_t(SignedUnit(unit())); }
    Source source(char letter, bool is_wide = false);
    Source result(bool has_slot, bool is_wide = false) { return source(has_slot ? 's' : 'a', is_wide); }
    Step &add(Action action, unsigned op = 0);
    Step &add_binary(unsigned op, Source a, Source b);
    void add_load(unsigned op, Source address, uint32_t offset, bool wraps, bool has_slot);
    void add_branch(unsigned op, Source a, Source b);

    void row(unsigned op);
    void two_operands(const Numeric &row, unsigned number);
    void store(const Numeric &row, unsigned number);
    void control(unsigned op);
    void call(unsigned op);
    void transfer(unsigned op);
    void fused_access(unsigned op);
    void fused_arithmetic(unsigned op);
    void select(unsigned number);
    void global(unsigned op);
    void slow(unsigned op);

    const Module &module_;
    OpCodes codes_{};
    Array<uint16_t> handlers_;     // a hash table by opcode; each entry is a handler's number plus 1
    Array<uint16_t> wasm_opcodes_; // of the row of each op
    const Unit *code_ = nullptr;
    const FuncType *type_ = nullptr;
    uint32_t units_ = 0;
    uint32_t start_ = 0;
    uint32_t at_ = 0;
    Instruction instruction_;
};

} // namespace kube32::wasm::native
