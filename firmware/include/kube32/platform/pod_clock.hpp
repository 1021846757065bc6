// The wall clock that pods see.
#pragma once

#include <cstdint>

namespace kube32::platform {

// Milliseconds since 1970; 0 while the clock is not set. On Linux, `kube32-cli test` can shift it.
uint64_t pod_unix_ms();

} // namespace kube32::platform
