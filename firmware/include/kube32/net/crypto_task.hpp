// Runs public-key arithmetic on a thread of its own, one job at a time. A TLS handshake takes a chip about
// a second, during which the loop must keep serving Leases and pods.
#pragma once

#include "kube32/async/loop.hpp"

#include <pthread.h>

#include <functional>

namespace kube32::net {

// Runs `job` on the crypto task, or at once if there is none. The job must own its data, because it runs to
// its end even if the caller is cancelled. It must not use `new`, whose out-of-memory handling belongs to
// the loop.
async::Task<void> off_loop(async::Loop &loop, std::function<void()> job);

// At most one exists. The platform provides the thread, which must end before the loop is destroyed.
class CryptoTask {
  public:
    CryptoTask();
    ~CryptoTask();
    CryptoTask(const CryptoTask &) = delete;
    CryptoTask &operator=(const CryptoTask &) = delete;

    // The thread's function; it returns after `stop`.
    void run();
    void stop();

  private:
    friend async::Task<void> off_loop(async::Loop &loop, std::function<void()> job);
    struct Job;
    void add(std::unique_ptr<Job> job);
    std::unique_ptr<Job> take();

    pthread_mutex_t mutex_ = PTHREAD_MUTEX_INITIALIZER;
    pthread_cond_t changed_ = PTHREAD_COND_INITIALIZER;
    std::unique_ptr<Job> first_;
    bool is_stopped_ = false;
};

} // namespace kube32::net
