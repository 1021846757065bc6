// Translates blocks, loops and ifs.
#include "translator.hpp"

namespace kube32::wasm {

namespace {

bool same(Bytes a, Bytes b) {
    return a.size() == b.size() && std::equal(a.begin(), a.end(), b.begin());
}

} // namespace

bool FunctionTranslator::control(uint8_t opcode) {
    switch (opcode) {
    case 0x00: // unreachable
        op(op_unreachable);
        dead();
        return true;
    case 0x01: // nop
        return true;
    case 0x02:
        return begin(Label::block);
    case 0x03:
        return begin(Label::loop);
    case 0x04:
        return begin(Label::then);
    case 0x05:
        return middle_of_if();
    case 0x0B:
        return end();
    case 0x0C: { // br
        Label *target = label(u32());
        if (target == nullptr || !match(target->wanted())) {
            return false;
        }
        if (live_) {
            branch(*target);
        }
        dead();
        return true;
    }
    case 0x0D:
        return branch_if();
    case 0x0E:
        return branch_table();
    case 0x0F: { // return
        Label &target = labels_[0];
        if (!match(target.results)) {
            return false;
        }
        if (live_) {
            give_back(target);
        }
        dead();
        return true;
    }
    case 0x10: {
        const uint32_t function = u32();
        if (error_ || function >= module_.function_types.size()) {
            return fail("no such function");
        }
        return call(function);
    }
    case 0x11:
        return call_indirect();
    default:
        return opcode >= 0x06 && opcode <= 0x0A ? feature("exceptions") : fail("invalid opcode");
    }
}

FunctionTranslator::Label *FunctionTranslator::label(uint32_t depth) {
    if (error_ || depth >= labels_.size()) {
        fail("invalid branch depth");
        return nullptr;
    }
    return &labels_[labels_.size() - 1 - depth];
}

bool FunctionTranslator::match(Bytes types) {
    if (!live_) {
        if (!pop_all(types)) {
            return false;
        }
        for (const uint8_t type : types) {
            push_constant(type, 0);
        }
        return true;
    }
    if (height() < top().height + types.size()) {
        return fail("type mismatch: too few values on the stack");
    }
    for (size_t i = 0; i < types.size(); i++) {
        if (operands_[height() - types.size() + i].type != types[i]) {
            return fail("type mismatch: a value on the stack has the wrong type");
        }
    }
    return true;
}

bool FunctionTranslator::begin(Label::Kind kind) {
    Label label{};
    label.kind = kind;
    label.was_live = live_;
    if (!block_type(label.params, label.results)) {
        return false;
    }
    Operand condition{};
    if (kind == Label::then) {
        condition = pop(i32);
    }
    if (!match(label.params)) {
        return false;
    }
    if (live_) {
        settle_top(label.params.size());
        settle_lazy();
    }
    if (kind == Label::then && live_) {
        to_chain(condition_of(condition, false), label.elses);
        reach(label);
    }
    pop_all(label.params);
    label.height = uint32_t(height());
    label.slots = slots_;
    if (kind == Label::loop) {
        forget();
        label.head = here();
    }
    if (!labels_.push(label)) {
        no_memory_ = true;
        return false;
    }
    push_slots(label.params);
    return !error_;
}

bool FunctionTranslator::whole_results(const Label &label) {
    if (!match(label.results)) {
        return false;
    }
    if (height() != label.height + label.results.size()) {
        return fail("type mismatch: values remain at the end of a block");
    }
    return true;
}

bool FunctionTranslator::middle_of_if() {
    if (labels_.empty() || top().kind != Label::then) {
        return fail("else has no matching if");
    }
    Label &label = top();
    if (!whole_results(label)) {
        return false;
    }
    if (live_) {
        settle_top(label.results.size());
        op(far_ ? op_br_far : op_br);
        link(label.jumps);
        reach(label);
    }
    live_ = label.was_live;
    written_ = label.written; // as at the `if`, which was the first path to reach the label
    bind(label.elses);
    label.elses = nowhere;
    label.kind = Label::otherwise;
    label.unreachable = false;
    drop_to(label.height);
    slots_ = label.slots;
    push_slots(label.params);
    forget();
    return true;
}

bool FunctionTranslator::end() {
    Label &label = top();
    if (!whole_results(label)) {
        return false;
    }
    if (label.kind == Label::then && !same(label.params, label.results)) {
        return fail("type mismatch: an if without an else must return its parameter types");
    }
    if (label.kind == Label::function) {
        if (live_) {
            give_back(label);
        }
        live_ = true;
        labels_.pop();
        return true;
    }
    const bool merges =
        label.ends != nowhere || label.jumps != nowhere || label.elses != nowhere || label.cases != nowhere;
    if (merges || !live_) {
        const bool returns = is_followed_by_return(label);
        if (live_ && returns) {
            give_back(labels_[0]);
        } else if (live_) {
            settle_top(label.results.size());
            reach(label);
        }
        live_ = label.was_live;
        if (returns) {
            return_from(label.jumps, label);
        } else {
            bind(label.jumps);
        }
        bind(label.ends);
        bind(label.elses);
        bind(label.cases, true);
        drop_to(label.height);
        slots_ = label.slots;
        forget_newest();
        twin_ = label.twin;
        held_ = label.held;
        written_ = label.written;
        push_slots(label.results);
    }
    live_ = label.was_live;
    labels_.pop();
    return true;
}

} // namespace kube32::wasm
