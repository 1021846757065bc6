// `new` of a node, which does not end the program while there is memory anywhere: in the heap, in a gap of
// the pod pool, or in the largest pod.
#include "kube32/base/pod_pool.hpp"

#include <cstdlib>
#include <new>

using namespace kube32;

void *operator new(std::size_t bytes) {
    void *block = operator new(bytes, std::nothrow);
    if (block == nullptr) {
        block = memory::take_in_need(bytes);
    }
    if (block == nullptr) {
        std::abort(); // there is no pod, and still no memory
    }
    return block;
}

void *operator new[](std::size_t bytes) {
    return operator new(bytes);
}

void *operator new(std::size_t bytes, const std::nothrow_t &) noexcept {
    const void *maker = memory::record_maker;
    return maker != nullptr && maker == current_thread() ? memory::take_record(bytes) : std::malloc(bytes);
}

void *operator new[](std::size_t bytes, const std::nothrow_t &) noexcept {
    return operator new(bytes, std::nothrow);
}

void operator delete(void *block) noexcept {
    memory::give_back(block);
}

void operator delete[](void *block) noexcept {
    memory::give_back(block);
}

void operator delete(void *block, std::size_t) noexcept {
    memory::give_back(block);
}

void operator delete[](void *block, std::size_t) noexcept {
    memory::give_back(block);
}
