// Wakes the node's loop from an interrupt or another task.
#pragma once

#include "kube32/base/interrupts.hpp"

namespace kube32::board {

// Raises the cause, and ends the loop's wait if somebody listens. Returns whether an interrupt handler must
// yield. It is in IRAM.
bool interrupt_loop(interrupts::Cause cause);

} // namespace kube32::board
