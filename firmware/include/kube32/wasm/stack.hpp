// The interpreter's stack, which the instances of one thread can share.
//
// Most calls return before the next begins, and leave nothing on it. When another instance needs the stack
// while a call is paused, the used ends are copied out. They return to the same addresses when it resumes.
#pragma once

#include "kube32/base/array.hpp"

#include <span>

namespace kube32::wasm {

class Instance;

class Stack {
  public:
    // Without memory it has no slots, and instances do not start.
    explicit Stack(size_t bytes) { static_cast<void>(slots_.resize(bytes / sizeof(uint32_t))); }
    Stack(const Stack &) = delete;
    Stack &operator=(const Stack &) = delete;

  private:
    friend class Instance;
    Array<uint32_t> slots_;
    Instance *holder_ = nullptr; // whose frames it has
};

} // namespace kube32::wasm
