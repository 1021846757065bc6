// Lets the node skip the ticks in which nothing is due.
#ifndef IDLE_H
#define IDLE_H

#include "runtime/k32_app_abi.h"

// It asks each time, because the pod may have migrated to a node of an earlier release.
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
