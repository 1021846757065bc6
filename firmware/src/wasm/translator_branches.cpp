// Translates branches and returns, and links them to their labels.
#include "translator.hpp"

namespace kube32::wasm {

unsigned inverse(unsigned op) {
    static constexpr struct {
        unsigned one;
        unsigned other;
    } pairs[] = {{i32_eq, i32_ne}, {i32_lt_s, i32_ge_s}, {i32_lt_u, i32_ge_u},
                 {i64_eq, i64_ne}, {i64_lt_s, i64_ge_s}, {i64_lt_u, i64_ge_u}};
    for (const auto &pair : pairs) {
        if (op - pair.one < FORMS) {
            return op - pair.one + pair.other;
        }
        if (op - pair.other < FORMS) {
            return op - pair.other + pair.one;
        }
    }
    return Emitter::none_op;
}

namespace {

// The displacement in an entry of a short br_table counts from so many units before the entry.
constexpr uint32_t table_header = 2;

unsigned return_of(uint8_t type) {
    return type == i64 ? op_ret_64 : type == f32 ? op_ret_f32 : type == f64 ? op_ret_f64 : op_ret_32;
}

} // namespace

void FunctionTranslator::reach(Label &label) {
    const bool agrees = !label.is_reached || (label.twin == twin_ && label.held == held_);
    label.twin = agrees ? twin_ : nowhere;
    label.held = held_;
    label.written &= written_;
    label.is_reached = true;
}

void FunctionTranslator::skip(uint32_t units) {
    unit(here() + 1 + units - start_of(here()));
}

void FunctionTranslator::link(uint32_t &chain) {
    const uint32_t at = here();
    if (far_) {
        long_unit(chain);
    } else {
        unit(chain == nowhere ? 0xFFFF : chain);
        too_far_ = too_far_ || at >= 0xFFFF;
    }
    if (live_) {
        chain = at;
    }
}

void FunctionTranslator::link_at(uint32_t at, uint32_t &chain) {
    write_displacement(at, chain == nowhere ? (far_ ? nowhere : 0xFFFF) : chain);
    too_far_ = too_far_ || (!far_ && at >= 0xFFFF);
    chain = at;
}

void FunctionTranslator::write_displacement(uint32_t at, uint32_t value) {
    Unit *field = code_.data() + start_ + at;
    field[0] = Unit(value);
    if (far_ && sizeof(Unit) == 2) {
        field[0] = Unit(value & 0xFFFF);
        field[1] = Unit(value >> 16);
    }
}

uint32_t FunctionTranslator::read_displacement(uint32_t at) const {
    const Unit *field = code_.data() + start_ + at;
    if (!far_) {
        return (field[0] & 0xFFFF) == 0xFFFF ? nowhere : uint32_t(field[0]);
    }
    return sizeof(Unit) == 2 ? uint32_t(field[0]) | uint32_t(field[1]) << 16 : uint32_t(field[0]);
}

void FunctionTranslator::aim(uint32_t at, uint32_t target, uint32_t from) {
    const int64_t distance = int64_t(target) - int64_t(from);
    if (!far_ && (distance > 0x7FFF || distance < -0x8000)) {
        too_far_ = true;
    }
    write_displacement(at, uint32_t(distance));
}

void FunctionTranslator::bind(uint32_t chain, bool of_table) {
    if (too_far_ || no_memory_) {
        return; // another pass comes, or none
    }
    while (chain != nowhere) {
        const uint32_t next = read_displacement(chain);
        aim(chain, here(), far_ ? chain : of_table ? chain - table_header : start_of(chain));
        chain = next;
    }
}

// Whether nothing but the ends of other blocks lies between a block's end and that of the function, which
// gives back what the block does.
bool FunctionTranslator::is_followed_by_return(const Label &label) const {
    constexpr size_t deepest = 8; // so that looking takes bounded time
    if (label.results.size() > 1 || label.results.size() != labels_[0].results.size() ||
        labels_.size() > deepest) {
        return false;
    }
    for (size_t outer = 1; outer < labels_.size(); outer++) {
        if (at_ + outer > body_.size() || body_[at_ + outer - 1] != 0x0B) {
            return false;
        }
    }
    return true;
}

// Makes plain branches to the label returns of the value that they have put into its slot.
void FunctionTranslator::return_from(uint32_t chain, const Label &label) {
    if (too_far_ || no_memory_) {
        return; // another pass comes, or none
    }
    while (chain != nowhere) {
        const uint32_t next = read_displacement(chain);
        Unit *branch = code_.data() + start_ + chain - 1;
        if (label.results.empty()) {
            branch[0] = Unit(op_ret);
        } else {
            branch[0] = Unit(return_of(label.results[0]));
            branch[1] = Unit(label.slots);
        }
        chain = next;
    }
}

void FunctionTranslator::give_back(Label &label) {
    const size_t count = label.results.size();
    if (count == 1) {
        Operand &value = operands_.back();
        const uint8_t type = label.results[0];
        if (!in_accumulator(value) && value.kind == Operand::constant) {
            bring(value);
        }
        if (!in_accumulator(value)) {
            op(return_of(type));
            unit(value.place);
            return;
        }
    } else if (count > 1) {
        settle_top(count);
        move_values(count, 0);
    }
    op(op_ret);
}

void FunctionTranslator::move_values(size_t count, uint32_t to) {
    const uint32_t from = operands_[height() - count].home;
    if (from != to) {
        op(op_copy_n);
        unit(to);
        unit(from);
        unit(slots_ - from);
        twin_ = nowhere;
    }
}

void FunctionTranslator::branch(Label &label) {
    if (label.kind == Label::function) {
        give_back(label);
        return;
    }
    const size_t count = label.wanted().size();
    if (count == 1) {
        write(label.slots, operands_.back());
    } else if (count > 1) {
        settle_top(count);
        move_values(count, label.slots);
    }
    jump(label);
}

void FunctionTranslator::jump(Label &label) {
    const bool back = label.kind == Label::loop;
    const uint32_t from = here();
    op(back ? (far_ ? op_br_back_far : op_br_back) : (far_ ? op_br_far : op_br));
    if (!back) {
        link(label.jumps);
        reach(label);
        return;
    }
    const uint32_t at = here();
    unit(0);
    if (far_) {
        unit(0);
    }
    if (!no_memory_) {
        aim(at, label.head, far_ ? at : from);
    }
}

FunctionTranslator::Condition FunctionTranslator::condition_of(Operand &operand, bool when_set) {
    const unsigned plain_a = when_set ? op_br_if_a : op_br_unless_a;
    const unsigned plain_s = when_set ? op_br_if_s : op_br_unless_s;
    const unsigned back_a = when_set ? op_br_if_back_a : op_br_unless_back_a;
    const unsigned back_s = when_set ? op_br_if_back_s : op_br_unless_back_s;
    if (operand.kind == Operand::accumulator && newest_is_compare()) {
        const unsigned compare = when_set ? compare_op_ : inverse(compare_op_);
        const uint32_t at = compare_at_;
        if (compare != none_op) {
            compare_end_ = nowhere;
            twin_ = compare_twin_;
            held_ = compare_held_;
            // With 0 the shorter branches say the same.
            const unsigned equal = i32_eq;
            const unsigned base = compare == equal + SI || compare == equal + AI ? equal : unsigned(i32_ne);
            const bool from_slot = compare == base + SI;
            if ((from_slot || compare == base + AI) && code_.back() == 0) {
                const uint32_t slot = from_slot ? uint32_t(code_[start_ + at + 1]) : 0;
                code_.truncate(start_ + at);
                retract(at);
                const bool set = base == i32_ne;
                return from_slot ? Condition{set ? op_br_if_s : op_br_unless_s,
                                             set ? op_br_if_back_s : op_br_unless_back_s, nowhere, true, slot}
                                 : Condition{set ? op_br_if_a : op_br_unless_a,
                                             set ? op_br_if_back_a : op_br_unless_back_a, nowhere, false, 0};
            }
            return {compare + BRANCH, compare + BACK, at, false, 0};
        }
    }
    if (in_accumulator(operand)) {
        return {plain_a, back_a, nowhere, false, 0};
    }
    settle_constant(operand);
    return {plain_s, back_s, nowhere, true, operand.place};
}

void FunctionTranslator::write_condition(const Condition &condition, bool back) {
    const unsigned number = back ? condition.back : condition.ahead;
    if (condition.patch_at != nowhere) {
        code_[start_ + condition.patch_at] = Unit(number);
    } else {
        op(number);
        if (condition.has_slot) {
            unit(condition.slot);
        }
    }
    forget_newest();
}

// A loop's counter: adding a constant to a slot, then a branch back while the sum is not 0 or differs from
// something, are one instruction. False if this is none.
bool FunctionTranslator::write_step(const Condition &condition) {
    if (!live_ || step_end_ == nowhere) {
        return false;
    }
    if (condition.patch_at == nowhere) {
        if (condition.back != op_br_if_back_a || step_end_ != here()) {
            return false;
        }
        const bool down = SignedUnit(code_.back()) == -1;
        code_[start_ + step_at_] = Unit(down ? op_step_down : op_step);
    } else {
        const bool with_slot = condition.back == unsigned(i32_ne) + AS + BACK;
        if (condition.patch_at != step_end_ ||
            (!with_slot && condition.back != unsigned(i32_ne) + AI + BACK)) {
            return false;
        }
        code_[start_ + step_at_] = Unit(with_slot ? op_step_s : op_step_i);
        code_[start_ + condition.patch_at] = code_.back(); // what it is compared with
        code_.pop();
        retract(condition.patch_at);
    }
    forget_newest();
    return true;
}

void FunctionTranslator::to_chain(const Condition &condition, uint32_t &chain) {
    write_condition(condition, false);
    if (!far_) {
        link(chain);
        return;
    }
    skip(2);
    op(op_br);
    skip(3);
    op(op_br_far);
    link(chain);
}

void FunctionTranslator::repeat_if(const Condition &condition, const Label &loop) {
    uint32_t from = step_at_;
    if (!write_step(condition)) {
        from = condition.patch_at != nowhere ? condition.patch_at : here();
        write_condition(condition, true);
    }
    const uint32_t at = here();
    unit(0);
    if (!no_memory_) {
        aim(at, loop.head, from);
    }
}

// If the next instruction is a `br` to a loop without parameters, consumes it and returns the loop.
FunctionTranslator::Label *FunctionTranslator::take_branch_to_loop() {
    if (at_ + 2 > body_.size() || body_[at_] != 0x0C || body_[at_ + 1] >= 0x80 ||
        body_[at_ + 1] >= labels_.size()) {
        return nullptr;
    }
    Label *loop = label(body_[at_ + 1]);
    if (loop->kind != Label::loop || !loop->params.empty()) {
        return nullptr;
    }
    at_ += 2;
    return loop;
}

bool FunctionTranslator::branch_if() {
    const uint32_t depth = u32();
    Operand operand = pop(i32);
    Label *target = label(depth);
    if (target == nullptr || !match(target->wanted())) {
        return false;
    }
    if (!live_) {
        return true;
    }
    const size_t count = target->wanted().size();
    settle_top(count);
    // `br_if out; br loop` becomes `br_unless loop; br out`: one instruction less in each iteration.
    Label *loop = count == 0 && target->kind == Label::block && !far_ ? take_branch_to_loop() : nullptr;
    const Condition condition = condition_of(operand, loop == nullptr);
    if (loop != nullptr) {
        repeat_if(condition, *loop);
        jump(*target);
        dead();
        return true;
    }
    const bool in_place = count == 0 || operands_[height() - count].home == target->slots;
    if (target->kind != Label::function && in_place && !far_) {
        if (target->kind != Label::loop) {
            write_condition(condition, false);
            link(target->ends);
            reach(*target);
            return true;
        }
        repeat_if(condition, *target);
        return true;
    }
    // The way to the target needs more than a displacement: it gets code of its own, behind a jump over it.
    write_condition(condition, false);
    skip(2);
    op(op_br);
    const uint32_t over = here();
    unit(0);
    const uint32_t twin = twin_;
    const uint8_t held = held_;
    branch(*target);
    twin_ = twin;
    held_ = held;
    if (!no_memory_) {
        code_[start_ + over] = Unit(here() - (over - 1)); // a branch is short, whatever it moves
    }
    forget_newest();
    return true;
}

bool FunctionTranslator::branch_table() {
    const uint32_t count = u32();
    if (!error_ && count > body_.size() - at_) {
        return fail("a br_table is longer than the function body");
    }
    Operand operand = pop(i32);
    const size_t first = at_;
    size_t arity = 0;
    for (uint64_t i = 0; i <= count; i++) {
        Label *target = label(u32());
        if (target == nullptr) {
            return false;
        }
        if (i == 0) {
            arity = target->wanted().size();
        }
        if (target->wanted().size() != arity) {
            return fail("type mismatch: the labels of a br_table differ in arity");
        }
        if (!match_table(target->wanted())) {
            return false;
        }
    }
    if (live_) {
        settle_top(arity);
        bring(operand);
        write_table(count, first, arity);
    }
    dead();
    return !error_;
}

bool FunctionTranslator::match_table(Bytes types) {
    if (live_) {
        return match(types);
    }
    // In dead code each label sees the operands that are there.
    const size_t present = height() - top().height;
    if (present < types.size() && !top().unreachable) {
        return fail("type mismatch: too few values on the stack");
    }
    for (size_t i = 0; i < types.size() && i < present; i++) {
        const uint8_t found = operands_[height() - 1 - i].type;
        if (found != none && found != types[types.size() - 1 - i]) {
            return fail("type mismatch: a value on the stack has the wrong type");
        }
    }
    return true;
}

void FunctionTranslator::write_table(uint32_t count, size_t first, size_t arity) {
    too_far_ = too_far_ || (!far_ && count >= 0xFFFF);
    op(far_ ? op_br_table_far : op_br_table);
    if (far_) {
        long_unit(count);
    } else {
        unit(count);
    }
    const uint32_t width = far_ ? 2 : 1;
    const uint32_t table = here();
    for (uint64_t i = 0; i < (uint64_t(count) + 1) * width && !no_memory_; i++) {
        unit(0);
    }
    if (no_memory_) {
        return;
    }
    for (const bool direct : {true, false}) {
        at_ = first;
        for (uint32_t i = 0; i <= count; i++) {
            Label &target = *label(u32());
            const uint32_t at = table + i * width;
            const bool in_place = arity == 0 || operands_[height() - arity].home == target.slots;
            // Ways back count, and returns and moved values need code: each gets its own behind the table.
            if (direct != (in_place && target.kind != Label::function && target.kind != Label::loop)) {
                continue;
            }
            if (direct) {
                link_at(at, target.cases);
                reach(target);
            } else {
                aim(at, here(), far_ ? at : at - table_header);
                forget();
                branch(target);
            }
        }
    }
}

} // namespace kube32::wasm
