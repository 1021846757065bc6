// The coroutine frame of a step of one request (docs/internals/memory.md).
//
// On a full board without PSRAM, it lies in space of the pod pool that no linear memory is entitled to. It
// cannot move, so it must not outlive its request.
#pragma once

#include <cstddef>

namespace kube32::memory {

struct RequestFrame {
    static void *operator new(size_t bytes);
    static void operator delete(void *block);
};

} // namespace kube32::memory
