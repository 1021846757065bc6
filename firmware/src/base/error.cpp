// Fills the texts of the contract, without printf.
#include "kube32/base/error.hpp"

#include "kube32/generated/message_fragments.hpp"

#include <cstdlib>
#include <cstring>

namespace kube32 {

void Field::append_to(std::string &out) const {
    if (kind_ == Kind::text) {
        out.append(text_);
        return;
    }
    char digits[20];
    size_t at = sizeof digits;
    uint64_t left = number_;
    do {
        digits[--at] = static_cast<char>('0' + left % 10);
        left /= 10;
    } while (left != 0);
    if (kind_ == Kind::negative) {
        out.push_back('-');
    }
    out.append(digits + at, sizeof digits - at);
}

void append_expanded(std::string &out, char byte) {
    constexpr uint8_t first_code = 0x80;
    if (uint8_t(byte) < first_code) {
        out.push_back(byte);
        return;
    }
    const uint16_t *start = &fragments::starts[uint8_t(byte) - first_code];
    out.append(fragments::joined + start[0], fragments::joined + start[1]);
}

std::string filled(std::string_view text, const Field *fields, size_t count) {
    std::string out;
    out.reserve(text.size() * 5 / 3 + 16 * count);
    for (char c : text) {
        const auto place = static_cast<unsigned char>(c);
        if (place >= 1 && place <= count) {
            fields[place - 1].append_to(out);
        } else {
            append_expanded(out, c);
        }
    }
    return out;
}

Error::Error(ErrorKind kind, const std::string &text) : kind_(kind) {
    auto *copy = static_cast<char *>(std::malloc(text.size() + 1)); // of nothing some give nothing
    if (copy == nullptr) {
        *this = fixed(kind, "out of memory while reporting an error");
        return;
    }
    std::memcpy(copy, text.data(), text.size());
    text_ = copy;
    bytes_ = uint32_t(text.size());
    is_owner_ = true;
}

Error Error::fixed(ErrorKind kind, std::string_view text) {
    Error error;
    error.text_ = text.data();
    error.bytes_ = uint32_t(text.size());
    error.kind_ = kind;
    return error;
}

Error::Error(Error &&other) noexcept {
    *this = std::move(other);
}

Error &Error::operator=(Error &&other) noexcept {
    if (this != &other) {
        give_back();
        text_ = std::exchange(other.text_, nullptr);
        bytes_ = std::exchange(other.bytes_, 0);
        kind_ = other.kind_;
        cause_ = other.cause_;
        is_owner_ = std::exchange(other.is_owner_, false);
    }
    return *this;
}

Error Error::with_cause(ErrorCause cause) && {
    cause_ = cause;
    return std::move(*this);
}

void Error::give_back() {
    if (is_owner_) {
        std::free(const_cast<char *>(text_));
    }
}

} // namespace kube32
