// One queue a pod, and one event of it on its way at a time.
#include "publisher.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/generated/abi.hpp"
#include "kube32/generated/limits.hpp"

namespace kube32::kubelet {

Publisher::Publisher(async::Loop &loop, async::Tasks &sending, const SendEvent &send, std::string space,
                     std::string uid)
    : loop_(loop), sending_(sending), send_(send), space_(std::move(space)), uid_(std::move(uid)),
      bucket_(limits::pod_publish_per_s, limits::pod_publish_burst), idle_(loop) {
    idle_.set();
}

int32_t Publisher::publish(std::string_view topic, Bytes payload) {
    if (topic.empty() || topic == "." || topic == ".." || topic.size() > limits::pod_topic_bytes) {
        return abi::K32_ERR_INVAL;
    }
    if (payload.size() > limits::pod_payload_bytes || events_.size() >= limits::pod_publish_queue ||
        !memory::has_room(memory::Work::queues, payload.size()) || !bucket_.take(loop_.now_ms())) {
        return abi::K32_ERR_AGAIN;
    }
    events_.push_back({std::string(topic), std::string(as_text(payload))});
    wake();
    return 0;
}

void Publisher::release() {
    is_held_ = false;
    wake();
}

void Publisher::wake() {
    if (!is_held_ && !events_.empty() && idle_.is_set()) {
        idle_.clear();
        sending_.spawn(send_all(shared_from_this()));
    }
}

async::Task<void> Publisher::send_all(std::shared_ptr<Publisher> self) {
    while (!self->events_.empty()) {
        Event event = std::move(self->events_.front());
        self->events_.pop_front();
        async::Task<void> sent =
            self->send_(self->space_, self->uid_, std::move(event.topic), std::move(event.payload));
        co_await sent;
    }
    self->idle_.set();
}

async::Task<void> Publisher::drain(uint32_t ms) {
    const auto wait = [](async::Signal &idle) -> async::Task<void> { co_await idle.wait(); };
    const PublisherPtr self = shared_from_this(); // its run may end meanwhile
    const bool is_sent = co_await async::within(loop_, ms, wait(idle_));
    if (!is_sent) {
        self->events_.clear();
    }
}

PublisherPtr Publishers::of(const std::string &space, const std::string &uid) {
    PublisherPtr found;
    all_.each([&](async::Waiter &entry) {
        if (auto &publisher = static_cast<Publisher &>(entry); publisher.uid() == uid) {
            found = publisher.shared_from_this();
        }
    });
    if (found == nullptr) {
        found = std::make_shared<Publisher>(loop_, sending_, send_, space, uid);
        all_.add(*found);
    }
    return found;
}

} // namespace kube32::kubelet
