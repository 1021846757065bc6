// Callers take turns in the order in which they began to wait.
#include "kube32/hardware/slow_calls.hpp"

namespace kube32::hardware {

async::Task<void> SlowCalls::wait_idle() {
    while (running_ != nullptr) {
        co_await idle_.wait();
    }
}

async::Task<void> SlowCalls::run(std::shared_ptr<SlowJob> job) {
    co_await wait_idle();
    running_ = std::move(job);
    idle_.clear();
    start(*running_);
    co_await idle_.wait();
    co_await loop_.turn_of_others(); // or a caller with many jobs would always be first
}

void SlowCalls::finished() {
    running_.reset();
    idle_.set();
}

} // namespace kube32::hardware
