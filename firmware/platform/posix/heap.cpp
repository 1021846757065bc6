// The heap of a Linux or macOS process.
#include "kube32/platform/files.hpp"

#ifdef __GLIBC__
#include <malloc.h>
#endif

namespace kube32::platform {

uint64_t heap_used() {
#if defined(__GLIBC__) && __GLIBC_MINOR__ < 33
    const auto info = mallinfo();
    return uint64_t(unsigned(info.uordblks)) + unsigned(info.hblkhd);
#elif defined(__GLIBC__)
    const auto info = mallinfo2();
    return info.uordblks + info.hblkhd;
#else
    return 0;
#endif
}

uint64_t heap_largest_free() {
    return 0;
}

size_t heap_free_bytes() {
    return SIZE_MAX;
}

bool heap_has_block(size_t bytes) {
    return bytes < SIZE_MAX / 2;
}

} // namespace kube32::platform
