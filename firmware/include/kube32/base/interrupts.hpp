// Changes that would otherwise need polling. The loop wakes those who wait for one (`Loop::listen`).
#pragma once

#include <atomic>
#include <cstdint>

namespace kube32::interrupts {

enum Cause : uint8_t {
    input,      // an edge on a debounced or watched pin
    clock,      // the wall clock has been set
    claim,      // a claim in an interlock has changed
    stop,       // the node is to stop or restart
    lost_event, // a Device's event has not reached the control plane
    cause_count,
};
enum State : uint8_t { ignored, awaited, raised };

inline constinit std::atomic<State> states[cause_count]{};

// Returns whether somebody waits. Outside the loop's thread, the caller must then wake the loop. It is
// inlined, because a chip calls it while flash is written.
[[gnu::always_inline]] inline bool raise(Cause cause) {
    const bool is_awaited = states[cause].load() == awaited;
    if (is_awaited) {
        states[cause].store(raised);
    }
    return is_awaited;
}

inline bool is_any_raised() {
    for (const std::atomic<State> &state : states) {
        if (state == raised) {
            return true;
        }
    }
    return false;
}

} // namespace kube32::interrupts
