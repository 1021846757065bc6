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

// While it exists, `new` borrows that space before it takes the heap's reserve.
class RequestScope {
  public:
    RequestScope();
    ~RequestScope();
    RequestScope(const RequestScope &) = delete;
    RequestScope &operator=(const RequestScope &) = delete;
};

// Returns `make()`: a task that has not started, or a buffer. It must not outlive its request either.
template <class Make> auto for_request(Make make) {
    const RequestScope scope;
    return make();
}

} // namespace kube32::memory
