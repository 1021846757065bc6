// Runs driver calls that block, one at a time, on a task other than the event loop's.
#pragma once

#include "kube32/async/signal.hpp"

namespace kube32::hardware {

// A job owns its buffers, because its caller may be cancelled while it runs. It is destroyed on the loop.
class SlowJob {
  public:
    virtual ~SlowJob() = default;
    virtual void work() = 0;
};

class SlowCalls {
  public:
    explicit SlowCalls(async::Loop &loop) : loop_(loop), idle_(loop) { idle_.set(); }
    async::Task<void> run(std::shared_ptr<SlowJob> job);
    // Afterwards no job runs until the caller next suspends.
    async::Task<void> wait_idle();

  protected:
    // The platform calls `job.work()` on its task, and later `finished` on the loop.
    virtual void start(SlowJob &job) = 0;
    void finished();

    async::Loop &loop_;

  private:
    async::Signal idle_;
    std::shared_ptr<SlowJob> running_;
};

} // namespace kube32::hardware
