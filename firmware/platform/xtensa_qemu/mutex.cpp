// The emulated board has one thread.
#include "kube32/platform/mutex.hpp"

namespace kube32 {

const void *current_thread() {
    return "main";
}

Mutex::Mutex() = default;
Mutex::~Mutex() = default;
void Mutex::lock() {}
void Mutex::unlock() {}

} // namespace kube32
