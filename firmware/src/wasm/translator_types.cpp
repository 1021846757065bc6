// Value types, block types and the type checks of the operand stack.
#include "translator.hpp"

namespace kube32::wasm {

namespace {

// Every type alone, to point at.
constexpr uint8_t single_types[] = {i32, i64, f32, f64, funcref};

const char *name_of(uint8_t type) {
    switch (type) {
    case i32:
        return "i32";
    case i64:
        return "i64";
    case f32:
        return "f32";
    case f64:
        return "f64";
    case funcref:
        return "funcref";
    default:
        return "any";
    }
}

} // namespace

uint8_t FunctionTranslator::value_type(uint8_t code) {
    switch (code) {
    case i32:
    case i64:
    case f32:
    case f64:
    case funcref:
        return code;
    case 0x7B:
        feature("SIMD (v128)");
        return 0;
    case 0x6F:
        feature("externref");
        return 0;
    case 0x63:
    case 0x64:
        feature("typed function references");
        return 0;
    default:
        fail("invalid value type");
        return 0;
    }
}

Operand FunctionTranslator::pop(uint8_t expected) {
    const Label &label = top();
    if (height() == label.height) {
        if (!label.unreachable) {
            mismatch(expected, nullptr);
        }
        return Operand{expected, Operand::constant, slots_, 0, 0};
    }
    Operand operand = take();
    if (expected != none && operand.type != none && operand.type != expected) {
        mismatch(expected, name_of(operand.type));
    }
    if (operand.type == none) {
        operand.type = expected;
    }
    return operand;
}

void FunctionTranslator::mismatch(uint8_t expected, const char *found) {
    std::string text("type mismatch: expected ");
    text += name_of(expected);
    text += ", found ";
    text += found == nullptr ? "an empty stack" : found;
    fail(text);
}

bool FunctionTranslator::pop_all(Bytes types) {
    for (size_t i = types.size(); i > 0; i--) {
        pop(types[i - 1]);
    }
    return !error_;
}

void FunctionTranslator::push_any(uint8_t type) {
    if (live_) {
        push_accumulator(type);
    } else {
        push_constant(type, 0);
    }
}

void FunctionTranslator::push_slots(Bytes types) {
    for (const uint8_t type : types) {
        push_slot(type);
    }
}

bool FunctionTranslator::block_type(Bytes &params, Bytes &results) {
    const uint8_t code = byte();
    if (code == 0x40) {
        return !error_;
    }
    if (code & 0x40 && code < 0x80) {
        const uint8_t type = value_type(code);
        for (const uint8_t &single : single_types) {
            if (single == type) {
                results = Bytes(&single, 1);
            }
        }
        return !error_;
    }
    at_--;
    const uint64_t index = [this] {
        // A signed number of 33 bits that must not be below zero.
        uint64_t value = 0;
        for (unsigned shift = 0; shift < 35; shift += 7) {
            const uint8_t group = byte();
            value |= uint64_t(group & 0x7F) << shift;
            if (group < 0x80) {
                return (group & 0x40) ? ~uint64_t(0) : value;
            }
        }
        return ~uint64_t(0);
    }();
    if (error_ || index >= module_.types.size()) {
        return fail("a block's type does not exist");
    }
    params = module_.params(module_.types[index]);
    results = module_.results(module_.types[index]);
    return true;
}

void FunctionTranslator::dead() {
    drop_to(top().height);
    slots_ = top().slots;
    top().unreachable = true;
    live_ = false;
}

} // namespace kube32::wasm
