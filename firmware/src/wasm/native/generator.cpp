// The passes over a function, its prologue and its calls. Stack checks are exactly those of the interpreter.
#include "generator.hpp"

#include <algorithm>

namespace kube32::wasm::native {

namespace {

// A larger frame needs constants that an addition cannot take.
constexpr uint32_t most_frame_slots = 8000;
// A longer function would hardly fit in `most_function_bytes`, and its analysis would hold up the node.
constexpr uint32_t most_units = 1 << 16;

// Whether the step reads the accumulator's high word before it writes SPARE.
bool takes_high_in_spare(const Step &step) {
    const bool is_wrap = step.action == Action::unary && step.op == i32_wrap_i64;
    const bool compares = step.action == Action::compare || step.action == Action::branch;
    const bool is_equality = compares && (step.op == i64_eq || step.op == i64_ne);
    const bool has_direct_form =
        step.action == Action::binary || step.action == Action::move || is_wrap || is_equality;
    return has_direct_form && step.a.kind == Source::accumulator && step.a.is_wide;
}

} // namespace

const Segment *constant_segment(const Module &module) {
    const auto &segments = module.data_segments;
    const Segment *found = std::find_if(segments.begin(), segments.end(), [](const Segment &segment) {
        return segment.mode == Mode::constant;
    });
    return found == segments.end() ? nullptr : found;
}

Generator::Generator(const Module &module, Links &links)
    : module_(module), constants_(constant_segment(module)), links_(links), decoder_(module) {
    links.has_constants = constants_ != nullptr;
}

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
    is_in_second_copy_ = false;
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
        if (facts.is_label && !is_in_second_copy_) {
            begin_label(is_entered);
        }
        mark_place();
        const Instruction &instruction = decoder_.decode(unit_);
        next_ = instruction.next;
        if (instruction.count == 2) {
            generate(instruction.steps[0], false);
        }
        const Step &last = *fuse(instruction.last());
        is_entered = last.action < Action::jump;
        const uint32_t generated = unit_;
        generate(last, true);
        if (generated == analysis_.stack_frame().unit) {
            check_stack_frame();
        }
    }
    out_.align();
    body_bytes_ = out_.here() - entry_;
}

void Generator::mark_place() {
    if (is_in_second_copy_) {
        return;
    }
    UnitFacts &facts = analysis_[unit_];
    const uint32_t place = out_.here() - entry_;
    out_.require(place <= most_function_bytes && (pass_ != Pass::write || place == facts.place));
    facts.place = place;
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
    const PinnedSlots &pinned = analysis_.pinned();
    for (unsigned index = 0; index < pinned_registers && pinned[index] != no_slot; index++) {
        const auto which = Register(FIRST_PINNED + index);
        put(save_place(index, 0), in(which));
        if (pinned[index] < decoder_.type().param_slots) {
            out_.load(which, FRAME, pinned[index] * sizeof(uint32_t));
        }
    }
    out_.add_constant(RECORD, RECORD, analysis_.is_leaf() ? 0 : -int32_t(record_bytes));
    first_check_ = out_.here() - entry_;
    check_fuel(poll_exit);
}

// Of the caller's value of a pinned register. The call record is `record` bytes after RECORD.
Generator::Word Generator::save_place(unsigned index, uint32_t record) const {
    return index == 0 ? at(RECORD, record + record_save_offset)
                      : at(FRAME, analysis_.pinned()[index - 1] * sizeof(uint32_t));
}

// `is_last` among the steps of its instruction.
void Generator::generate(const Step &current, bool is_last) {
    if (!takes_high_in_spare(current)) {
        store_high();
    }
    const bool stays_held = held_slot_ != none_held && !current.reads_slot(held_slot_);
    next_held_slot_ = stays_held ? held_slot_ : none_held;
    can_hold_result_ = is_last && !stays_held && current.result.kind == Source::slot &&
                       analysis_.can_hold(unit_, current.result.low);
    step(current);
    held_slot_ = next_held_slot_;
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
    case Action::extract:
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
        return jump(shorten_jump(step.target));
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
    for (unsigned index = 0; index < pinned_registers && analysis_.pinned()[index] != no_slot; index++) {
        load_into(Register(FIRST_PINNED + index), save_place(index, record));
    }
    out_.add_constant(RECORD, RECORD, int32_t(record));
    out_.ret();
}

void Generator::call(const Step &step) {
    uint32_t address = links_.routines.indirect;
    if (step.action == Action::indirect) {
        load_into(ACC, low(step.a));
        load_into(TEMP, low(step.b));
    } else if (step.a.low < module_.imports.size()) {
        out_.move_constant(ACC, int32_t(step.a.low));
        address = links_.routines.host;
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
    const Routines &routines = links_.routines;
    uint32_t routine = step.op == op_memory_copy ? routines.copy : routines.fill;
    if (step.op != op_memory_copy && step.op != op_memory_fill) {
        out_.move_constant(TEMP, step.op);
        routine = step.op == op_memory_grow || step.op == op_table_grow ? routines.grow : routines.slow;
    }
    call_routine(routine, Site::request);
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
