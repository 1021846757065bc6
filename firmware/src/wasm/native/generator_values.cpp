// Where values are, and how they move. The accumulator's low word may stay in the register of a pinned slot
// until a label needs it in ACC. Its high word is in the context, unless the next step takes it from SPARE.
// While ACC holds a temporary slot, the low word is computed in SPARE.
#include "generator.hpp"

#include <algorithm>

namespace kube32::wasm::native {

namespace {

constexpr uint32_t word_bytes = sizeof(uint32_t);
// A load or store of a word reaches this far from its base.
constexpr uint32_t word_reach = 1024;
// Each new literal moves the larger ones, so their number bounds the time that a function takes.
constexpr size_t most_literals = 1024;
// In a function this short, the literals are probably in the cache, so they also replace two instructions.
constexpr uint32_t most_units_near_literals = 512;

} // namespace

// --- operands

// Where the slot is written.
Generator::Word Generator::home(uint32_t number) const {
    Word word = at(FRAME, number * word_bytes);
    if (number < tracked_slots) {
        word = register_of_[number] != a0 ? in(register_of_[number]) : word;
        word.slot = uint8_t(number);
    }
    return word;
}

// Where the slot is read.
Generator::Word Generator::slot(uint32_t number) const {
    const Word word = home(number);
    return number == held_slot_ ? Word{Word::in_register, ACC, word.slot, 0} : word;
}

Generator::Word Generator::low(const Source &source) const {
    if (source.kind == Source::accumulator) {
        return {Word::in_register, accumulator_, accumulator_slot_, 0};
    }
    return source.kind == Source::slot ? slot(source.low) : constant(source.low);
}

Generator::Word Generator::high(const Source &source) const {
    if (source.kind == Source::accumulator) {
        return is_high_in_spare_ ? in(SPARE) : at(CONTEXT, offsetof(Context, high));
    }
    return source.kind == Source::slot ? slot(source.low + 1) : constant(source.high);
}

void Generator::load_constant(Register to, int32_t value) {
    if (fits_signed(value, decoder_.units() <= most_units_near_literals ? 12 : 16)) {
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
    if (value == SPARE && place.reg == FRAME && (kind == Access::load32 || !has_constant_in_spare())) {
        remember_spare(place);
    } else if (kind == Access::store32 && spare_.is_at(place)) {
        spare_ = in(SPARE);
    }
}

void Generator::load_into(Register to, Word word) {
    if (word.kind == Word::in_register) {
        out_.move(to, word.reg);
    } else if (to == SPARE && spare_.is_at(word) && !out_.was_written(SPARE)) {
        return;
    } else if (word.kind == Word::in_memory) {
        access_word(Access::load32, to, word);
    } else {
        load_constant(to, word.number);
        if (to == SPARE) {
            remember_spare(word);
        }
    }
}

void Generator::remember_spare(Word word) {
    spare_ = word;
    out_.watch(SPARE);
}

bool Generator::has_constant_in_spare() const {
    return spare_.kind == Word::constant && !out_.was_written(SPARE);
}

// Returns the register that has the word, which is `scratch` unless it was in one already.
Register Generator::fetch(Word word, Register scratch) {
    if (word.kind == Word::in_register) {
        return word.reg;
    }
    load_into(scratch, word);
    return scratch;
}

// For steps that replace the accumulator, and may therefore also use its register.
Generator::Registers Generator::fetch_both(Word a, Word b, Register scratch) {
    const Register first = first_scratch();
    const Register s = fetch(a, b.is_in(first) ? scratch : first);
    return {s, fetch(b, s == first ? scratch : first)};
}

// May use the second scratch register.
void Generator::put(Word place, Word word) {
    if (place.kind == Word::in_register) {
        load_into(place.reg, word);
    } else {
        access_word(Access::store32, fetch(word, second_scratch()), place);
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
    pointer_constant_ = 0;
    spare_ = in(SPARE);
    proven_.fill(0);
    const StackFrame &frame = analysis_.stack_frame();
    if (frame.slot != no_slot && unit_ > frame.unit) {
        proven_[frame.slot] = frame.bytes;
    }
}

void Generator::settle() {
    out_.move(first_scratch(), accumulator_);
    accumulator_ = first_scratch();
}

// The register in which a step computes its low word.
Register Generator::destination(const Source &result) const {
    const bool is_pinned = result.kind == Source::slot && home(result.low).kind == Word::in_register;
    if (is_pinned) {
        return register_of_[result.low];
    }
    return next_held_slot_ == none_held ? ACC : SPARE;
}

// The low word is in its `destination`.
void Generator::finish(const Source &result) {
    accumulator_ = destination(result);
    accumulator_slot_ = no_slot;
    if (result.kind == Source::slot) {
        const Word place = home(result.low);
        if (can_hold_result_ && place.kind == Word::in_memory) {
            next_held_slot_ = result.low;
        } else {
            put(place, in(accumulator_));
        }
        forget(place.slot);
        accumulator_slot_ = place.slot;
    }
}

// The high word is in SPARE, and the step has read all of its operands.
void Generator::finish_high(const Source &result) {
    if (result.kind == Source::slot) {
        put(high(result), in(SPARE));
        forget(high(result).slot);
    }
    is_high_in_spare_ = analysis_[next_].is_live;
}

void Generator::store_high() {
    if (std::exchange(is_high_in_spare_, false)) {
        out_.store(SPARE, CONTEXT, offsetof(Context, high));
    }
}

// --- steps

void Generator::get(const Step &step) {
    if (step.a.is_wide) {
        load_into(SPARE, high(step.a));
        is_high_in_spare_ = true;
    }
    const Word word = low(step.a);
    accumulator_ = fetch(word, destination(step.result));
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
        const Word place = home(step.result.low);
        const bool is_from_accumulator = step.a.kind == Source::accumulator;
        const bool can_use_acc = is_from_accumulator || !analysis_[next_].is_live;
        if (can_hold_result_ && can_use_acc && place.kind == Word::in_memory) {
            load_into(ACC, low(step.a));
            finish(step.result);
            return;
        }
        move(place, low(step.a));
        if (step.a.is_wide) {
            move(high(step.result), high(step.a));
        }
        if (is_from_accumulator) {
            accumulator_slot_ = place.slot;
        }
        is_high_in_spare_ = is_high_in_spare_ && analysis_[next_].is_live;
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
    // One operand goes to the result's register first, so it should be the one that needs a load anyway.
    const bool saves_load =
        first.kind != Word::in_register && second.kind == Word::in_register && !second.is_in(to);
    const bool begins_with_first = first.is_in(to) || saves_load;
    load_into(to, begins_with_first ? first : second);
    const Register other = fetch(begins_with_first ? second : first, test == SPARE ? TEMP : SPARE);
    out_.alu(begins_with_first ? Alu::move_if_zero : Alu::move_unless_zero, to, other, test);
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
    finish_high(step.result);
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
        load_into(SPARE, global(step.number, true));
        finish_high(step.result);
    }
    load_into(destination(step.result), global(step.number, false));
    finish(step.result);
}

} // namespace kube32::wasm::native
