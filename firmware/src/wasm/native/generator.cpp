// The passes over a function, its prologue and its control flow. Stack checks and fuel are exactly those of
// the interpreter: each call and each branch back uses one unit of fuel.
#include "generator.hpp"

#include <algorithm>

namespace kube32::wasm::native {

namespace {

// A larger frame needs constants that an addition cannot take.
constexpr uint32_t most_frame_slots = 8000;
// A longer function would hardly fit in `most_function_bytes`, and its analysis would hold up the node.
constexpr uint32_t most_units = 1 << 16;
// The cases of a table are counted by one instruction.
constexpr uint32_t most_cases = 2047;
// The most code between an instruction and the place of the next: a move and the head of a loop.
constexpr int32_t label_bytes = 13;

} // namespace

const Segment *constant_segment(const Module &module) {
    const auto &segments = module.data_segments;
    const Segment *found = std::find_if(segments.begin(), segments.end(), [](const Segment &segment) {
        return segment.mode == Mode::constant;
    });
    return found == segments.end() ? nullptr : found;
}

Generator::Generator(const Module &module, Links &links)
    : module_(module), constants_(constant_segment(module)), links_(links), decoder_(module) {}

Generator::Outcome Generator::lay_out(uint32_t function, SiteListener *listener) {
    decoder_.open(function);
    if (decoder_.frame_slots() > most_frame_slots || decoder_.units() > most_units) {
        return Outcome::unsupported;
    }
    if (const Outcome outcome = analysis_.run(decoder_); outcome != Outcome::done) {
        return outcome;
    }
    register_of_.fill(a0);
    for (unsigned index = 0; index < pinned_registers; index++) {
        if (const uint8_t pinned = analysis_.pinned()[index]; pinned != no_slot) {
            register_of_[pinned] = Register(FIRST_PINNED + index);
        }
    }
    literals_.clear();
    run(Pass::long_branches, 0, {});
    out_.require(bytes() <= most_function_bytes);
    listener_ = listener;
    run(Pass::short_branches, 0, {});
    listener_ = nullptr;
    return lacks_memory_ ? Outcome::no_memory : out_.has_failed() ? Outcome::unsupported : Outcome::done;
}

bool Generator::write(uint32_t address, MutableBytes buffer) {
    run(Pass::write, address, buffer);
    return !out_.has_failed() && out_.here() == address + buffer.size();
}

void Generator::run(Pass pass, uint32_t address, MutableBytes buffer) {
    pass_ = pass;
    pool_ = address;
    entry_ = address + prefix_bytes();
    epilogue_ = 0;
    unit_ = next_ = Decoder::first_unit;
    out_.begin(address, buffer);
    for (const uint32_t literal : literals_) {
        out_.word(literal);
    }
    prologue();
    forget_all();
    bool is_entered = true; // from the previous instruction
    for (; unit_ < decoder_.units() && !out_.has_failed(); unit_++) {
        UnitFacts &facts = analysis_[unit_];
        if (!facts.is_start) {
            continue;
        }
        if (facts.is_label) {
            begin_label(is_entered);
        }
        const uint32_t place = out_.here() - entry_;
        out_.require(place <= most_function_bytes && (pass != Pass::write || place == facts.place));
        facts.place = place;
        const Instruction &instruction = decoder_.decode(unit_);
        next_ = instruction.next;
        for (const Step &each : instruction) {
            step(each);
        }
        is_entered = instruction.continues();
    }
    out_.align();
    body_bytes_ = out_.here() - entry_;
}

// A leaf function writes its record without moving RECORD.
void Generator::prologue() {
    const uint32_t poll_exit = out_.here();
    call_routine(links_.routines.poll, Site::poll);
    out_.jump(entry_ + first_check_);
    const uint32_t overflow_exit = out_.here();
    out_.move(TEMP, SPARE);
    out_.call(links_.routines.overflow);
    out_.align();
    out_.require(out_.here() == entry_);

    out_.add_constant(TEMP, FRAME, int32_t(decoder_.frame_slots() * sizeof(uint32_t) - record_bytes));
    out_.branch(Condition::below, RECORD, TEMP, overflow_exit);
    out_.store(SPARE, RECORD, 0);
    out_.add_constant(RECORD, RECORD, analysis_.is_leaf() ? 0 : -int32_t(record_bytes));
    for (const uint8_t number : analysis_.pinned()) {
        if (number != no_slot) {
            pin(number);
        }
    }
    first_check_ = out_.here() - entry_;
    check_fuel(poll_exit);
}

void Generator::pin(uint8_t number) {
    const Register pinned = register_of_[number];
    const uint32_t offset = number * sizeof(uint32_t);
    if (number >= decoder_.type().param_slots) {
        out_.store(pinned, FRAME, offset);
        return;
    }
    out_.load(SPARE, FRAME, offset);
    out_.store(pinned, FRAME, offset);
    out_.move(pinned, SPARE);
}

// The poll returns to the check, with one unit of fuel more.
void Generator::check_fuel(uint32_t poll_exit) {
    out_.add_constant(FUEL, FUEL, -1);
    out_.branch_constant(Condition::equal, FUEL, 0, poll_exit);
}

void Generator::begin_label(bool is_entered) {
    const UnitFacts &facts = analysis_[unit_];
    if (is_entered && facts.is_live) {
        settle();
    }
    forget_all();
    if (!facts.is_loop) {
        return;
    }
    out_.require(!facts.is_live); // a poll does not keep the accumulator
    if (is_entered) {
        out_.jump(entry_ + facts.place);
    }
    const uint32_t poll_exit = out_.here();
    next_ = unit_;
    call_routine(links_.routines.poll, Site::poll);
    check_fuel(poll_exit);
}

void Generator::step(const Step &step) {
    switch (step.action) {
    case Action::get:
        return get(step);
    case Action::move:
    case Action::move_slots:
    case Action::fill:
        return move_step(step);
    case Action::unary:
        return unary(step);
    case Action::binary:
    case Action::shift_add:
        return binary(step);
    case Action::compare:
        return compare(step);
    case Action::add_offset:
        add_offset(ACC, low(step.a), step.number);
        return finish(step.result);
    case Action::select:
        return select(step);
    case Action::load:
        return load(step);
    case Action::store:
        return store(step);
    case Action::global_get:
    case Action::global_set:
        return global_step(step);
    case Action::slow:
        return slow(step);
    case Action::call:
    case Action::indirect:
        return call(step);
    case Action::branch:
        return branch_step(step);
    case Action::jump:
        return out_.jump(label(step.target));
    case Action::table:
        return table(step);
    case Action::ret:
        return leave();
    case Action::unreachable:
        return call_routine(links_.routines.unreachable, Site::fault);
    case Action::unsupported:
        return out_.require(false);
    }
}

// --- branches

// Brings the accumulator to where the label expects it, and returns the label's address.
uint32_t Generator::label(uint32_t unit) {
    const UnitFacts &target = analysis_[unit];
    if (target.is_live) {
        settle();
    }
    return entry_ + target.place - (unit <= unit_ ? fuel_check_bytes : 0);
}

// The places after this instruction are still those of the first pass, and their distances can only shrink.
void Generator::choose_branch(uint32_t unit, bool compares_with_zero, bool can_be_narrow) {
    const unsigned bits = compares_with_zero ? Assembler::zero_branch_bits : Assembler::branch_bits;
    UnitFacts &facts = analysis_[unit_];
    if (unit <= unit_) {
        facts.is_near = fits_signed(int32_t(label(unit) - out_.here() - 4), bits);
        return;
    }
    const int32_t between = int32_t(analysis_[unit].place) - int32_t(analysis_[next_].place);
    const int32_t at_most = between + (analysis_[next_].is_label ? label_bytes : 0);
    facts.is_near = fits_signed(at_most, bits);
    facts.is_narrow = can_be_narrow && between > 0 && at_most < Assembler::narrow_branch_reach;
}

// Keeps the accumulator.
void Generator::branch(Condition condition, Word a, Word b, uint32_t unit) {
    const uint32_t target = label(unit);
    const bool has_immediate = b.kind == Word::constant && Assembler::can_compare(condition, b.number);
    const bool compares_with_zero = has_immediate && b.number == 0;
    const Register s = fetch(a, SPARE);
    const Register t = has_immediate ? a0 : fetch(b, s == SPARE ? TEMP : SPARE);
    if (pass_ == Pass::short_branches) {
        choose_branch(unit, compares_with_zero, compares_with_zero && condition < Condition::less);
    }
    const UnitFacts &facts = analysis_[unit_];
    if (facts.is_narrow) {
        out_.narrow_branch(condition, s, target);
    } else if (facts.is_near && has_immediate) {
        out_.branch_constant(condition, s, b.number, target);
    } else if (facts.is_near) {
        out_.branch(condition, s, t, target);
    } else {
        const uint32_t skip = has_immediate ? out_.skip_constant(opposite(condition), s, b.number)
                                            : out_.skip(opposite(condition), s, t);
        out_.jump(target);
        out_.land(skip);
    }
}

// The table is a row of jumps, which have three bytes each.
void Generator::table(const Step &step) {
    out_.require(step.number <= most_cases);
    for (uint32_t index = 0; index <= step.number; index++) {
        label(decoder_.case_target(step, index));
    }
    out_.move_constant(SPARE, int32_t(step.number));
    out_.alu(Alu::min_u, TEMP, accumulator_, SPARE);
    out_.alu(Alu::addx2, TEMP, TEMP, TEMP);
    out_.call(links_.routines.table_jump);
    for (uint32_t index = 0; index <= step.number; index++) {
        out_.jump(label(decoder_.case_target(step, index)));
    }
}

// --- calls

// A function with pinned slots has one epilogue, which its other returns jump to.
void Generator::leave() {
    if (decoder_.type().results == 1) {
        settle();
    }
    if (epilogue_ != 0 && analysis_.pinned()[0] != no_slot) {
        out_.jump(epilogue_);
        return;
    }
    epilogue_ = out_.here();
    const uint32_t record = analysis_.is_leaf() ? 0 : record_bytes;
    out_.load(SPARE, RECORD, record);
    for (const uint8_t number : analysis_.pinned()) {
        if (number != no_slot) {
            out_.load(register_of_[number], FRAME, number * sizeof(uint32_t));
        }
    }
    out_.add_constant(RECORD, RECORD, int32_t(record));
    out_.ret();
}

void Generator::call(const Step &step) {
    uint32_t address = links_.routines.indirect;
    if (step.action == Action::indirect) {
        load_into(ACC, low(step.a));
        load_into(TEMP, low(step.b));
    } else if (pass_ == Pass::write) {
        address = links_.entries[step.a.low].offset;
    }
    const auto frame_bytes = int32_t(step.number * sizeof(uint32_t));
    out_.add_constant(FRAME, FRAME, frame_bytes);
    call_routine(address, Site::call, step.number);
    out_.add_constant(FRAME, FRAME, -frame_bytes);
    std::fill(proven_.begin() + std::min<uint32_t>(step.number, tracked_slots), proven_.end(), 0);
    finish(step.result);
}

void Generator::slow(const Step &step) {
    if (step.a.kind != Source::absent) {
        put(at(CONTEXT, offsetof(Context, operand)), low(step.a));
    }
    if (step.b.kind != Source::absent) {
        put(at(CONTEXT, offsetof(Context, operand) + sizeof(uint32_t)), low(step.b));
    }
    out_.move_constant(ACC, int32_t(step.number));
    out_.move_constant(TEMP, step.op);
    call_routine(links_.routines.serve, Site::request);
    finish(step.result);
}

void Generator::call_routine(uint32_t address, Site::Kind kind, uint32_t frame_slots) {
    out_.call(address);
    if (listener_ != nullptr) {
        listener_->found({kind, out_.here() - entry_, unit_, next_, frame_slots});
    }
}

// `skip` is a branch that was just emitted.
void Generator::trap_unless(uint32_t skip, uint32_t routine) {
    call_routine(routine, Site::fault);
    out_.land(skip);
}

} // namespace kube32::wasm::native
