// A job is created and destroyed on the loop's thread: it returns there as a message.
#include "kube32/net/crypto_task.hpp"

#include "kube32/async/signal.hpp"

namespace kube32::net {

namespace {

CryptoTask *crypto_task = nullptr;

} // namespace

struct CryptoTask::Job final : async::Message {
    Job(async::Loop &its_loop, std::function<void()> its_work) : loop(its_loop), work(std::move(its_work)) {}
    void arrive() override {
        if (const auto signal = done.lock()) {
            signal->set();
        }
    }

    async::Loop &loop;
    std::function<void()> work;
    std::weak_ptr<async::Signal> done; // expires if the caller is cancelled
    std::unique_ptr<Job> following;
};

CryptoTask::CryptoTask() {
    crypto_task = this;
}

CryptoTask::~CryptoTask() {
    crypto_task = nullptr;
}

void CryptoTask::add(std::unique_ptr<Job> job) {
    pthread_mutex_lock(&mutex_);
    std::unique_ptr<Job> *end = &first_;
    while (*end) {
        end = &(*end)->following;
    }
    *end = std::move(job);
    pthread_cond_signal(&changed_);
    pthread_mutex_unlock(&mutex_);
}

std::unique_ptr<CryptoTask::Job> CryptoTask::take() {
    pthread_mutex_lock(&mutex_);
    while (!first_ && !is_stopped_) {
        pthread_cond_wait(&changed_, &mutex_);
    }
    std::unique_ptr<Job> job = std::move(first_);
    if (job) {
        first_ = std::move(job->following);
    }
    pthread_mutex_unlock(&mutex_);
    return job;
}

void CryptoTask::run() {
    while (std::unique_ptr<Job> job = take()) {
        if (!job->done.expired()) {
            job->work();
        }
        async::Loop &loop = job->loop;
        loop.post(std::move(job));
    }
}

void CryptoTask::stop() {
    pthread_mutex_lock(&mutex_);
    is_stopped_ = true;
    pthread_cond_signal(&changed_);
    pthread_mutex_unlock(&mutex_);
}

async::Task<void> off_loop(async::Loop &loop, std::function<void()> job) {
    if (crypto_task == nullptr) {
        job();
        co_return;
    }
    const auto done = std::make_shared<async::Signal>(loop);
    auto queued = std::make_unique<CryptoTask::Job>(loop, std::move(job));
    queued->done = done;
    crypto_task->add(std::move(queued));
    co_await done->wait();
}

} // namespace kube32::net
