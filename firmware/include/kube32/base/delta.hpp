// Decodes what kube32_build/delta.py has encoded: raw DEFLATE with a preset dictionary.
#pragma once

#include "kube32/base/bytes.hpp"

namespace kube32 {

// Only for constants of the firmware: it checks nothing. `output` has the size of the original.
void apply_delta(Bytes base, Bytes delta, MutableBytes output);

} // namespace kube32
