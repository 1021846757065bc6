// Decodes what kube32_build/generate/delta.py has encoded: raw DEFLATE with a preset dictionary.
#pragma once

#include "kube32/base/bytes.hpp"

#include <string>

namespace kube32 {

// Only for constants of the firmware: it checks nothing. `output` has the size of the original.
void apply_delta(Bytes base, Bytes delta, MutableBytes output);

// A constant text that was encoded without a base.
struct Deflated {
    std::string_view delta;
    size_t plain_bytes;
};

inline std::string inflated(const Deflated &text) {
    std::string plain(text.plain_bytes, '\0');
    apply_delta({}, as_bytes(text.delta), {reinterpret_cast<uint8_t *>(plain.data()), plain.size()});
    return plain;
}

} // namespace kube32
