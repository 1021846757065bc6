// Lets the node skip the ticks in which nothing is due.
#ifndef IDLE_H
#define IDLE_H

#include "runtime/k32_app_abi.h"

// False on a node with KUBE32_EVERY_TICK. It is also false on a node that lacks k32_idle_until, where a
// built-in driver must still run, because a Device's pod is replaced on a node of any release.
__attribute__((noinline, unused)) static int skips_ticks(void) {
    static const char name[] = "K32_IDLE_TICKS";
    return k32_env_get(name, sizeof name - 1, 0, 0) > 0;
}

// For a time on the pod's clock that is at most 24 days away.
static inline void idle_until(uint32_t at_ms) {
    if (skips_ticks())
        k32_idle_until(at_ms);
}

#endif
