// Where values are, and how they move. The accumulator's low word may stay in the register of a pinned slot
// until a label needs it in ACC. Its high word is in the context.
#include "generator.hpp"

#include <algorithm>

namespace kube32::wasm::native {

namespace {

constexpr uint32_t word_bytes = sizeof(uint32_t);
// A load or store of a word reaches this far from its base.
constexpr uint32_t word_reach = 1024;
// Each new literal moves the larger ones, so their number bounds the time that a function takes.
constexpr size_t most_literals = 1024;

} // namespace

// --- operands

Generator::Word Generator::slot(uint32_t number) const {
    Word word = at(FRAME, number * word_bytes);
    if (number < tracked_slots) {
        word = register_of_[number] != a0 ? in(register_of_[number]) : word;
        word.slot = uint8_t(number);
    }
    return word;
}

Generator::Word Generator::low(const Source &source) const {
    if (source.kind == Source::accumulator) {
        return {Word::in_register, accumulator_, accumulator_slot_, 0};
    }
    return source.kind == Source::slot ? slot(source.low) : constant(source.low);
}

Generator::Word Generator::high(const Source &source) const {
    if (source.kind == Source::accumulator) {
        return at(CONTEXT, offsetof(Context, high));
    }
    return source.kind == Source::slot ? slot(source.low + 1) : constant(source.high);
}

void Generator::load_constant(Register to, int32_t value) {
    if (fits_signed(value, 16)) {
        out_.move_constant(to, value);
        return;
    }
    const auto literal = uint32_t(value);
    const auto index =
        size_t(std::lower_bound(literals_.begin(), literals_.end(), literal) - literals_.begin());
    if (index == literals_.size() || literals_[index] != literal) {
        out_.require(pass_ == Pass::long_branches && literals_.size() < most_literals);
        lacks_memory_ = lacks_memory_ || !insert_at(literals_, index, literal);
    }
    out_.load_literal(to, pool_ + uint32_t(index) * word_bytes);
}

// For a distant slot, FRAME moves there and back.
void Generator::access_word(Access kind, Register value, Word place) {
    const int32_t distance =
        place.reg == FRAME ? place.number / int32_t(word_reach) * int32_t(word_reach) : 0;
    out_.add_constant(FRAME, FRAME, distance);
    out_.access(kind, value, place.reg, uint32_t(place.number - distance));
    out_.add_constant(FRAME, FRAME, -distance);
}

void Generator::load_into(Register to, Word word) {
    if (word.kind == Word::in_register) {
        out_.move(to, word.reg);
    } else if (word.kind == Word::in_memory) {
        access_word(Access::load32, to, word);
    } else {
        load_constant(to, word.number);
    }
}

// Returns the register that has the word, which is `scratch` unless it was in one already.
Register Generator::fetch(Word word, Register scratch) {
    if (word.kind == Word::in_register) {
        return word.reg;
    }
    load_into(scratch, word);
    return scratch;
}

// For steps that replace the accumulator, and may therefore also use ACC.
Generator::Registers Generator::fetch_both(Word a, Word b, Register scratch) {
    const Register s = fetch(a, b.is_in(ACC) ? scratch : ACC);
    return {s, fetch(b, s == ACC ? scratch : ACC)};
}

// May use SPARE.
void Generator::put(Word place, Word word) {
    if (place.kind == Word::in_register) {
        load_into(place.reg, word);
    } else {
        access_word(Access::store32, fetch(word, SPARE), place);
    }
}

// --- results

void Generator::forget(uint8_t changed_slot) {
    if (changed_slot == no_slot) {
        return;
    }
    proven_[changed_slot] = 0;
    pointer_slot_ = pointer_slot_ == changed_slot ? no_slot : pointer_slot_;
    accumulator_slot_ = accumulator_slot_ == changed_slot ? no_slot : accumulator_slot_;
}

void Generator::forget_all() {
    accumulator_ = ACC;
    accumulator_slot_ = no_slot;
    pointer_slot_ = no_slot;
    proven_.fill(0);
}

void Generator::settle() {
    out_.move(ACC, accumulator_);
    accumulator_ = ACC;
}

// The register in which a step computes its low word.
Register Generator::destination(const Source &result) const {
    const bool is_pinned = result.kind == Source::slot && slot(result.low).kind == Word::in_register;
    return is_pinned ? register_of_[result.low] : ACC;
}

// The low word is in its `destination`.
void Generator::finish(const Source &result) {
    accumulator_ = destination(result);
    accumulator_slot_ = no_slot;
    if (result.kind == Source::slot) {
        const Word place = slot(result.low);
        put(place, in(accumulator_));
        forget(place.slot);
        accumulator_slot_ = place.slot;
    }
}

// After the step has read all of its operands.
void Generator::finish_high(const Source &result, Register from) {
    if (result.kind == Source::slot) {
        put(high(result), in(from));
        forget(high(result).slot);
    }
    if (analysis_[next_].is_live) {
        out_.store(from, CONTEXT, offsetof(Context, high));
    }
}

// --- steps

void Generator::get(const Step &step) {
    if (step.a.is_wide) {
        put(high(step.result), high(step.a));
    }
    const Word word = low(step.a);
    accumulator_ = fetch(word, ACC);
    accumulator_slot_ = word.slot;
}

// Into a slot. Keeps the accumulator if it is read later.
void Generator::move(Word to, Word from) {
    if (to.is_in(accumulator_) && !from.is_in(accumulator_) && analysis_[next_].is_live) {
        settle();
    }
    put(to, from);
    forget(to.slot);
}

void Generator::move_step(const Step &step) {
    if (step.action == Action::move) {
        move(low(step.result), low(step.a));
        if (step.a.is_wide) {
            move(high(step.result), high(step.a));
        }
        if (step.a.kind == Source::accumulator) {
            accumulator_slot_ = low(step.result).slot;
        }
        return;
    }
    const bool fills = step.action == Action::fill;
    if (fills) {
        load_into(SPARE, low(step.a));
    }
    for (uint32_t index = 0; index < step.number; index++) {
        move(slot(step.b.low + index), fills ? in(SPARE) : slot(step.a.low + index));
    }
}

void Generator::select_word(Register to, Word condition, Word first, Word second) {
    Register test = fetch(condition, TEMP);
    if (test == to) {
        out_.move(TEMP, test);
        test = TEMP;
    }
    if (first.is_in(to)) {
        out_.alu(Alu::move_if_zero, to, fetch(second, SPARE), test);
        return;
    }
    load_into(to, second);
    out_.alu(Alu::move_unless_zero, to, fetch(first, SPARE), test);
}

void Generator::select(const Step &step) {
    if (!step.result.is_wide) {
        select_word(destination(step.result), low(step.c), low(step.a), low(step.b));
        finish(step.result);
        return;
    }
    load_into(TEMP, low(step.c));
    select_word(ACC, in(TEMP), high(step.a), high(step.b));
    out_.store(ACC, CONTEXT, offsetof(Context, operand));
    select_word(ACC, in(TEMP), low(step.a), low(step.b));
    out_.load(SPARE, CONTEXT, offsetof(Context, operand));
    finish_high(step.result, SPARE);
    finish(step.result);
}

// May use TEMP.
Generator::Word Generator::global(uint32_t number, bool is_high) {
    if (number < cached_globals && !is_high) {
        return at(CONTEXT, offsetof(Context, global) + number * word_bytes);
    }
    const uint32_t offset = number * sizeof(uint64_t) + (is_high ? word_bytes : 0);
    out_.load(TEMP, CONTEXT, offsetof(Context, globals));
    out_.add_constant(TEMP, TEMP, int32_t(offset - offset % word_reach));
    return at(TEMP, offset % word_reach);
}

void Generator::global_step(const Step &step) {
    if (step.action == Action::global_set) {
        put(global(step.number, false), low(step.a));
        if (step.a.is_wide) {
            put(global(step.number, true), high(step.a));
        }
        return;
    }
    if (step.result.is_wide) {
        put(high(step.result), global(step.number, true));
    }
    load_into(ACC, global(step.number, false));
    finish(step.result);
}

} // namespace kube32::wasm::native
