// `new` of a node, which does not end the program while there is memory anywhere: in the heap, in a gap of
// the pod pool, or in the largest pod.
#include "kube32/base/pod_pool.hpp"
#include "kube32/platform/heap.hpp"

#include <cstdlib>
#include <new>

#include <unistd.h>

using namespace kube32;

namespace {

// Other tasks soon free memory, such as frames that were sent. So the node's thread waits briefly before it
// takes a pod's. Another thread can only wait.
void *wait_for_block(std::size_t bytes) {
    constexpr useconds_t pause_us = 10000;
    constexpr int tries_before_last_resort = 5;
    constexpr int most_tries = 200;
    for (int tries = 0; tries < most_tries; tries++) {
        if (void *block = tries < tries_before_last_resort ? memory::take_anywhere(bytes)
                                                           : memory::take_in_need(bytes)) {
            return block;
        }
        usleep(pause_us);
    }
    std::abort();
}

bool is_this_thread(const void *thread) {
    return thread != nullptr && thread == current_thread();
}

} // namespace

void *operator new(std::size_t bytes) {
    heap::note_new(bytes);
    void *block = operator new(bytes, std::nothrow);
    return block != nullptr ? block : wait_for_block(bytes);
}

void *operator new[](std::size_t bytes) {
    return operator new(bytes);
}

void *operator new(std::size_t bytes, const std::nothrow_t &) noexcept {
    if (is_this_thread(memory::buffer_maker)) {
        return memory::take_briefly(bytes);
    }
    return is_this_thread(memory::record_maker) ? memory::take_record(bytes) : std::malloc(bytes);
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
