// A thread that repeats a function, as a chip's timer task and supervisor do beside the node's task.
#pragma once

#include "kube32/platform/heap.hpp"

#include <unistd.h>

#include <atomic>
#include <functional>
#include <thread>

namespace kube32::node {

class TimerThread {
  public:
    TimerThread(uint32_t period_ms, const std::function<void()> &work) {
        const heap::OffBoard of_the_model;
        thread_ = std::thread([this, period_ms, work] {
            const heap::OffBoard of_the_thread;
            while (!is_ending_) {
                work();
                usleep(1000 * period_ms);
            }
        });
    }
    ~TimerThread() {
        is_ending_ = true;
        thread_.join();
    }
    TimerThread(const TimerThread &) = delete;
    TimerThread &operator=(const TimerThread &) = delete;

  private:
    std::atomic<bool> is_ending_ = false;
    std::thread thread_;
};

} // namespace kube32::node
