// Reads the bytes and numbers of a function's body, and reports where it is invalid.
#include "leb128.hpp"
#include "translator.hpp"

#include "kube32/generated/messages.hpp"

namespace kube32::wasm {

uint8_t FunctionTranslator::byte() {
    if (at_ >= body_.size()) {
        fail("unexpected end of function body");
        return 0;
    }
    return body_[at_++];
}

uint64_t FunctionTranslator::number(unsigned bits, bool has_sign) {
    Leb128 number(bits, has_sign);
    for (;;) {
        const uint8_t group = byte();
        if (error_) {
            return 0;
        }
        switch (number.take(group)) {
        case Leb128::State::more:
            break;
        case Leb128::State::done:
            return number.value();
        case Leb128::State::too_large:
            fail(bits == 32 ? "a number is larger than 32 bits" : "a number is larger than 64 bits");
            return 0;
        }
    }
}

uint64_t FunctionTranslator::fixed(unsigned bytes) {
    uint64_t value = 0;
    for (unsigned i = 0; i < bytes; i++) {
        value |= uint64_t(byte()) << 8 * i;
    }
    return value;
}

bool FunctionTranslator::fail(std::string_view what) {
    if (!error_) {
        std::string text("function ");
        Field(index_).append_to(text);
        text += ", byte ";
        Field(offset_ + instruction_at_).append_to(text);
        text += ": ";
        text += what;
        error_ = Error::of(ErrorKind::refused, text::module_refusals::invalid, text);
    }
    return false;
}

bool FunctionTranslator::feature(const char *name) {
    if (!error_) {
        error_ = Error::of(ErrorKind::refused, text::module_refusals::feature, name);
    }
    return false;
}

} // namespace kube32::wasm
