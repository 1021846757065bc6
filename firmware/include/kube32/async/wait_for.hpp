// Waiting for a signal with a timeout.
#pragma once

#include "kube32/async/signal.hpp"

namespace kube32::async {

inline Task<void> until_set(Signal &signal) {
    co_await signal.wait();
}

// Yields false if the signal was not set within `ms`.
inline Within<void> wait_for(Loop &loop, Signal &signal, uint64_t ms) {
    return within(loop, ms, until_set(signal));
}

} // namespace kube32::async
