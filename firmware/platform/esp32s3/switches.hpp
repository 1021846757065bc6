// Decides which techniques this boot omits.
//
// The early ones run before the settings can be read, so each boot leaves that choice for the next one in RTC
// memory. A boot that fails before it can do so makes the next one omit them all.
#pragma once

#include "node/safe_boot.hpp"
#include "node/techniques.hpp"

namespace kube32::board {

// For ESP-IDF's start-up code, before constructors and the heap.
bool may_use_early(node::Techniques technique);
// Once, when the settings are open. False means that the board must restart to apply them.
bool apply_switches(node::Techniques configured, bool is_safe_boot, node::Reset reset);
node::Techniques disabled_techniques();
void disable_in_next_boot(node::Techniques techniques);

inline bool is_disabled(node::Techniques technique) {
    return (disabled_techniques() & technique) != 0;
}

} // namespace kube32::board
