// One queue a pod, and one event of it on its way at a time.
#include "publisher.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/generated/abi.hpp"
#include "kube32/generated/limits.hpp"

namespace kube32::kubelet {

Publisher::Publisher(async::Loop &loop, async::Tasks &sending, const EventRoutes &routes, std::string space,
                     std::string uid)
    : loop_(loop), sending_(sending), routes_(routes), space_(std::move(space)), uid_(std::move(uid)),
      bucket_(limits::pod_publish_per_s, limits::pod_publish_burst), idle_(loop) {
    idle_.set();
}

int32_t Publisher::publish(std::string_view topic, Bytes payload) {
    if (topic.empty() || topic == "." || topic == ".." || topic.size() > limits::pod_topic_bytes) {
        return abi::K32_ERR_INVAL;
    }
    const bool is_full = events_.size() >= limits::pod_publish_queue + (idle_.is_set() ? 0 : 1) ||
                         !memory::has_room(memory::Work::queues, payload.size());
    // A silent control plane must not block local delivery, so the oldest waiting event may be dropped.
    const bool can_drop = is_stalled() && events_.size() > 1 && !std::next(events_.begin())->local.empty();
    if (payload.size() > limits::pod_payload_bytes || (is_full && !can_drop) ||
        !bucket_.take(loop_.now_ms())) {
        return abi::K32_ERR_AGAIN;
    }
    if (is_full) {
        events_.erase(std::next(events_.begin()));
    }
    events_.push_back({std::string(topic), std::string(as_text(payload))});
    wake();
    return 0;
}

void Publisher::release() {
    is_held_ = false;
    wake();
}

bool Publisher::is_stalled() const {
    return !idle_.is_set() && uint32_t(loop_.now_ms()) - posted_ms_ > limits::pod_publish_stall_ms;
}

// Delivers the new events on this node. A subscriber that gets an earlier event from the control plane gets
// these that way too, in order.
void Publisher::route() {
    for (auto event = events_.begin(); event != events_.end(); ++event) {
        if (std::exchange(event->is_routed, true) || !routes_.deliver) {
            continue;
        }
        std::string_view only = all_pods;
        for (auto earlier = events_.begin(); earlier != event && !is_stalled(); ++earlier) {
            only = earlier->topic == event->topic ? earlier->local : only;
        }
        if (!only.empty()) {
            event->local = routes_.deliver(space_, event->topic, event->payload, only);
        }
    }
}

void Publisher::wake() {
    if (is_held_) {
        return;
    }
    route();
    if (!events_.empty() && idle_.is_set()) {
        idle_.clear();
        posted_ms_ = uint32_t(loop_.now_ms());
        sending_.spawn(send_all(shared_from_this()));
    }
}

async::Task<void> Publisher::send_all(std::shared_ptr<Publisher> self) {
    while (!self->events_.empty()) {
        Event &event = self->events_.front();
        event.is_routed = true;
        self->posted_ms_ = uint32_t(self->loop_.now_ms());
        async::Task<void> sent =
            self->routes_.send(self->space_, self->uid_, event.topic, std::move(event.payload), event.local);
        co_await sent;
        self->events_.pop_front();
    }
    self->idle_.set();
}

async::Task<void> Publisher::drain(uint32_t ms) {
    const auto wait = [](async::Signal &idle) -> async::Task<void> { co_await idle.wait(); };
    const PublisherPtr self = shared_from_this(); // its run may end meanwhile
    const bool is_sent = co_await async::within(loop_, ms, wait(idle_));
    if (!is_sent && !self->events_.empty()) {
        self->events_.erase(std::next(self->events_.begin()), self->events_.end());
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
        found = std::make_shared<Publisher>(loop_, sending_, routes_, space, uid);
        all_.add(*found);
    }
    return found;
}

} // namespace kube32::kubelet
