// Generates the Xtensa code of one function at a time. It makes three passes over the steps: the first
// assumes long branches, the second shortens those that then reach, and the third writes.
#pragma once

#include "analysis.hpp"
#include "routines.hpp"

#include <algorithm>
#include <span>

namespace kube32::wasm::native {

// False without memory.
template <class T> bool insert_at(Array<T> &array, size_t index, T value) {
    if (!array.push(value)) {
        return false;
    }
    std::copy_backward(array.begin() + index, array.end() - 1, array.end());
    array[index] = value;
    return true;
}

// A return address in generated code, and where the interpreter would be instead.
struct Site {
    enum Kind : uint8_t { fault, request, poll, call };
    Kind kind;
    uint32_t place; // from the function's entry
    uint32_t unit;  // of its instruction; for a poll, of the next one to run
    uint32_t next;
    uint32_t frame_slots; // by which FRAME is advanced during a call
};

class SiteListener {
  public:
    virtual void found(const Site &site) = 0;

  protected:
    ~SiteListener() = default;
};

// What a function refers to in the rest of the file.
struct Links {
    // Returns the thunk's address, or 0 if there is no memory or there are too many.
    uint32_t thunk(AccessKind kind, uint32_t offset);
    uint32_t bytes_of_thunk(uint16_t key) const;

    std::span<const Entry> entries;
    Routines routines{};
    uint32_t first_thunk = thunk_bytes; // any address but 0 will do for measuring
    struct Thunk {
        uint16_t key;  // offset * AccessKind::count + the kind's number
        uint16_t word; // from the first thunk
    };
    Array<Thunk> thunks; // by key
    uint32_t all_thunk_bytes = 0;
    bool has_constants = false;
    uint32_t memory_bytes = 0; // the code so far needs at least this much memory
};

// The module's constant segment, if it has one.
const Segment *constant_segment(const Module &module);

// These concern the ops of i32 and i64.
Condition condition_of(unsigned comparison);
Alu alu_of(unsigned op); // of one that treats each word alike, apart from a carry
Shift shift_of(unsigned op);
// Whether one instruction can keep just these bits.
inline bool is_low_mask(uint32_t value) {
    return value != 0 && value <= 0xFFFF && (value & (value + 1)) == 0;
}

class Generator {
  public:
    using Outcome = Analysis::Outcome;
    Generator(const Module &module, Links &links);
    [[nodiscard]] bool prepare() { return decoder_.prepare(); }

    // Analyzes and measures a function. `function` counts those that the module defines.
    Outcome lay_out(uint32_t function, SiteListener *listener = nullptr);
    // The rest concerns that function.
    uint32_t prefix_bytes() const { return uint32_t(literals_.size() * sizeof(uint32_t)) + exits_bytes; }
    uint32_t bytes() const { return prefix_bytes() + body_bytes_; }
    const Analysis &analysis() const { return analysis_; }
    // `buffer` has `bytes()`, which will be at `address` in the file.
    [[nodiscard]] bool write(uint32_t address, MutableBytes buffer);

  private:
    enum class Pass : uint8_t { long_branches, short_branches, write };
    // Where a word is now.
    struct Word {
        enum Kind : uint8_t { in_register, in_memory, constant };
        Kind kind;
        Register reg;   // or the base of the address
        uint8_t slot;   // a tracked slot that has the same value, or no_slot
        int32_t number; // the constant, or the offset from the base

        bool is_at(const Word &other) const {
            return kind == other.kind && reg == other.reg && number == other.number;
        }
        bool is_in(Register which) const { return kind == in_register && reg == which; }
    };
    static Word in(Register which) { return {Word::in_register, which, no_slot, 0}; }
    static Word at(Register base, uint32_t offset) {
        return {Word::in_memory, base, no_slot, int32_t(offset)};
    }
    static Word constant(uint32_t value) { return {Word::constant, a0, no_slot, int32_t(value)}; }

    // The condition of a branch, with its operands in place.
    struct Test {
        Condition condition;
        Register s;
        Register t;
        bool has_immediate; // instead of t
        int32_t immediate;
    };
    static constexpr uint32_t none_held = UINT32_MAX;

    // --- generator.cpp: the function and its calls
    void run(Pass pass, uint32_t address, MutableBytes buffer);
    void mark_place();
    void prologue();
    Word save_place(unsigned index, uint32_t record) const;
    void generate(const Step &step, bool is_last);
    void step(const Step &step);
    void leave();
    void call(const Step &step);
    void slow(const Step &step);
    void call_routine(uint32_t address, Site::Kind kind, uint32_t frame_slots = 0);
    void trap_unless(uint32_t skip, uint32_t routine);

    // --- generator_fusion.cpp: pairs of instructions that become one step
    const Step *fuse(const Step &first);

    // --- generator_branches.cpp: labels, branches and fuel
    void check_fuel(uint32_t poll_exit);
    void begin_label(bool is_entered);
    uint32_t label(uint32_t unit);
    bool uses_own_fuel(uint32_t unit);
    Test test_of(Condition condition, Word a, Word b);
    uint32_t skip_if(const Test &test);
    void choose_branch(uint32_t unit, bool compares_with_zero, bool can_be_narrow);
    void branch_to(const Test &test, uint32_t target, bool is_near);
    void branch_if(const Test &test, uint32_t unit);
    void branch(Condition condition, Word a, Word b, uint32_t unit);
    void unroll(const Test &leaves, uint32_t head);
    void jump(uint32_t unit);
    uint32_t shorten_jump(uint32_t unit);
    void table(const Step &step);

    // --- generator_values.cpp: slots, the accumulator and globals
    Word slot(uint32_t number) const;
    Word home(uint32_t number) const;
    // The scratch registers of the steps that can run while a slot is held.
    Register first_scratch() const { return held_slot_ == none_held ? ACC : SPARE; }
    Register second_scratch() const { return held_slot_ == none_held ? SPARE : TEMP; }
    Word low(const Source &source) const;
    Word high(const Source &source) const;
    void load_constant(Register to, int32_t value);
    void access_word(Access kind, Register value, Word place);
    void load_into(Register to, Word word);
    void remember_spare(Word word);
    bool has_constant_in_spare() const;
    Register fetch(Word word, Register scratch);
    struct Registers {
        Register s;
        Register t;
    };
    Registers fetch_both(Word a, Word b, Register scratch);
    void put(Word place, Word word);
    void forget(uint8_t changed_slot);
    void forget_all();
    void settle();
    Register destination(const Source &result) const;
    void finish(const Source &result);
    void finish_high(const Source &result);
    void store_high();
    void get(const Step &step);
    void move(Word to, Word from);
    void move_step(const Step &step);
    void select_word(Register to, Word condition, Word first, Word second);
    void select(const Step &step);
    Word global(uint32_t number, bool is_high);
    void global_step(const Step &step);

    // --- generator_memory.cpp: loads, stores and their bounds checks
    bool can_assume_memory(uint64_t bytes);
    Word displaced(Register base, uint32_t offset, unsigned bytes);
    Word checked_place(const Step &step);
    void add_offset(Register to, Word address, uint32_t offset);
    void check(Word address, uint32_t offset, AccessKind kind, bool keeps_spare);
    void check_stack_frame();
    void load(const Step &step);
    void store(const Step &step);

    // --- generator_numeric.cpp: arithmetic
    void unary(const Step &step);
    void binary(const Step &step);
    bool with_constant(unsigned op, Register to, Word a, uint32_t value);
    void integer(unsigned op, Register to, Word a, Word b);
    void divide(unsigned op, Register to, Word a, Word b);
    void float_op(FloatOp op, const Step &step);
    void compare_floats(Register to, const Step &step);
    void compare_integers(Register to, Condition condition, Word a, Word b);
    void compare(const Step &step);
    void branch_step(const Step &step);
    void call_arithmetic(const Step &step);

    // --- generator_wide.cpp: i64
    void combine(Alu op, Register to, Word a, Word b);
    void combine_high(Alu op, const Step &step);
    void wide_difference(const Step &step);
    void compare_wide(const Step &step);
    void multiply_wide(const Step &step);
    void shift_wide(const Step &step, unsigned count);
    void shift_wide_by_register(const Step &step);
    bool wide(const Step &step);

    const Module &module_;
    const Segment *const constants_;
    Links &links_;
    Decoder decoder_;
    Analysis analysis_;
    Assembler out_;
    SiteListener *listener_ = nullptr;
    Array<uint32_t> literals_; // ascending
    bool lacks_memory_ = false;
    std::array<Register, tracked_slots> register_of_{}; // a0 unless the slot is pinned

    Pass pass_ = Pass::long_branches;
    uint32_t pool_ = 0; // the address of the literals
    uint32_t entry_ = 0;
    uint32_t epilogue_ = 0;    // 0 until the first return
    uint32_t first_check_ = 0; // of fuel, from the entry
    uint32_t body_bytes_ = 0;
    uint32_t unit_ = 0; // of the current instruction
    uint32_t next_ = 0;
    uint32_t last_label_ = 0;
    bool is_in_second_copy_ = false; // of an unrolled loop
    Step fused_;

    // A slot whose value is in ACC instead of the frame, during the current step and after it.
    uint32_t held_slot_ = none_held;
    uint32_t next_held_slot_ = none_held;
    bool can_hold_result_ = false;
    bool is_high_in_spare_ = false; // the accumulator's high word is not in the context yet

    // What is known since the last label.
    Register accumulator_ = ACC; // the register that holds its low word
    uint8_t accumulator_slot_ = no_slot;
    uint8_t pointer_slot_ = no_slot; // TEMP is MEMORY plus this slot, unless it was written
    Word spare_ = in(SPARE);         // the constant or slot that SPARE has, unless it was written
    uint32_t pointer_constant_ = 0;  // the same for a constant, unless it is 0
    std::array<uint16_t, tracked_slots> proven_{}; // so many bytes of memory follow the address in each slot
};

} // namespace kube32::wasm::native
