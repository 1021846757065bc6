// Turns native code off after it has crashed.
#pragma once

#include "node/safe_boot.hpp"

#include <string>

namespace kube32::board {

// Once at boot, when the settings are open. `crash` is the result of `take_crash`. If the last boot crashed
// in native code, this adds that to it.
void note_native_crash(node::Reset reset, std::string &crash);

} // namespace kube32::board
