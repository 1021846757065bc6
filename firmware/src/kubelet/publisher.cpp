// Each pod has a queue of events. Only one that has a slot of the node becomes a request.
#include "publisher.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/generated/abi.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/names.hpp"

#include <algorithm>

namespace kube32::kubelet {

namespace {

// A hash of a Device's report without its measured numbers, so two readings have the same. A count of presses
// is no measurement. 0 for any other event. kubelet/state/publisher.py draws the same line.
uint32_t shape_of(std::string_view topic, std::string_view json) {
    if (!topic.starts_with(names::device_topic_prefix) || !json.starts_with('{') ||
        json.find(R"("ok":)") == json.npos) {
        return 0;
    }
    auto hash = uint32_t(std::hash<std::string_view>()(topic));
    bool is_in_string = false;
    bool is_escaped = false;
    bool is_count = false;
    for (size_t at = 0; at < json.size(); at++) {
        const char c = json[at];
        if (c == '"' && !is_escaped) {
            is_in_string = !is_in_string;
            is_count = json.substr(0, at).ends_with("presses");
        }
        is_escaped = !is_escaped && c == '\\';
        if (is_in_string || is_count || std::string_view("0123456789+-.eE").find(c) == json.npos) {
            hash = (hash ^ uint8_t(c)) * 16777619U; // FNV-1a
        }
    }
    return hash == 0 ? 1 : hash;
}

} // namespace

void note_lost_event(std::string_view topic) {
    if (topic.starts_with(names::device_topic_prefix)) {
        interrupts::raise(interrupts::lost_event);
    }
}

Publisher::Publisher(Publishers &node, std::string space, std::string uid)
    : node_(node), space_(std::move(space)), uid_(std::move(uid)),
      bucket_(limits::pod_publish_per_s, limits::pod_publish_burst), idle_(node.loop_) {
    idle_.set();
}

int32_t Publisher::publish(std::string_view topic, Bytes payload, bool is_repeat) {
    if (topic.empty() || topic == "." || topic == ".." || topic.size() > limits::pod_topic_bytes) {
        return abi::K32_ERR_INVAL;
    }
    if (node_.routes_.refuses && node_.routes_.refuses(topic)) {
        return abi::K32_ERR_AGAIN;
    }
    const uint32_t shape = shape_of(topic, as_text(payload));
    const bool collapses = is_behind() && can_collapse(shape);
    const bool must_drop = !collapses && is_full(payload.size());
    // A silent control plane must not block local delivery, so the oldest waiting event may be dropped.
    const bool can_drop = is_stalled() && events_.size() > 1 && !std::next(events_.begin())->local.empty();
    const uint64_t now_ms = node_.loop_.now_ms();
    if (payload.size() > limits::pod_payload_bytes || (must_drop && !can_drop) || !bucket_.take(now_ms)) {
        note_lost_event(topic);
        return abi::K32_ERR_AGAIN;
    }
    if (must_drop) {
        events_.erase(std::next(events_.begin()));
    }
    Event event{std::string(topic), std::string(as_text(payload)),      shape,
                uint32_t(now_ms),   shape == 0 || shape != last_shape_, is_repeat};
    last_shape_ = shape;
    while (collapses && can_collapse(shape)) {
        event.is_urgent = event.is_urgent || events_.back().is_urgent;
        event.published_ms = events_.back().published_ms;
        events_.pop_back();
    }
    if (slot_ != nullptr && event.is_urgent) {
        slot_->is_urgent = true;
    }
    events_.push_back(std::move(event));
    wake();
    return 0;
}

void Publisher::release() {
    is_held_ = false;
    wake();
}

bool Publisher::is_stalled() const {
    return !idle_.is_set() && uint32_t(node_.loop_.now_ms()) - posted_ms_ > limits::pod_publish_stall_ms;
}

bool Publisher::is_behind() const {
    return !events_.empty() &&
           uint32_t(node_.loop_.now_ms()) - events_.front().published_ms > limits::pod_publish_stall_ms;
}

// Whether the last event is a reading that one of this shape makes obsolete.
bool Publisher::can_collapse(uint32_t shape) const {
    return shape != 0 && events_.size() > size_t(is_posting_) && events_.back().is_routed &&
           events_.back().shape == shape;
}

// A short queue is never full: local subscribers must get their events also while memory is short.
bool Publisher::is_full(size_t payload_bytes) const {
    constexpr size_t small_bytes = 256;
    if (events_.size() < 2) {
        return payload_bytes > small_bytes && !memory::has_room(memory::Work::queues, payload_bytes);
    }
    size_t node_bytes = 0;
    if (is_behind()) {
        node_.all_.each([&node_bytes](async::Waiter &entry) {
            for (const Event &event : static_cast<Publisher &>(entry).events_) {
                node_bytes += sizeof event + event.payload.size();
            }
        });
    }
    return events_.size() >= limits::pod_publish_queue + (idle_.is_set() ? 0 : 1) ||
           node_bytes > limits::node_publish_bytes || !memory::has_room(memory::Work::queues, payload_bytes);
}

// Delivers the new events on this node. A subscriber that gets an earlier event from the control plane gets
// these that way too, in order.
void Publisher::route() {
    for (auto event = events_.begin(); event != events_.end(); ++event) {
        if (std::exchange(event->is_routed, true) || !node_.routes_.deliver) {
            continue;
        }
        std::string_view only = all_pods;
        for (auto earlier = events_.begin(); earlier != event && !is_stalled(); ++earlier) {
            only = earlier->topic == event->topic ? earlier->local : only;
        }
        if (!only.empty()) {
            event->local =
                node_.routes_.deliver(space_, event->topic, event->payload, only, event->is_repeat);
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
        node_.sending_.spawn(send_all(shared_from_this()));
    }
}

async::Task<void> Publisher::send_all(std::shared_ptr<Publisher> self) {
    while (!self->events_.empty()) {
        self->posted_ms_ = uint32_t(self->node_.loop_.now_ms());
        self->slot_ = std::make_unique<async::Slot>(self->node_.slots_,
                                                    std::ranges::any_of(self->events_, &Event::is_urgent));
        co_await self->slot_->granted.wait();
        if (!self->events_.empty()) { // else `drain` has given up
            Event &event = self->events_.front();
            event.is_routed = true;
            self->is_posting_ = true;
            async::Task<void> sent = self->node_.routes_.send(self->space_, self->uid_, event.topic,
                                                              std::move(event.payload), event.local);
            co_await sent;
            self->is_posting_ = false;
            self->events_.pop_front();
        }
        self->slot_.reset();
    }
    self->idle_.set();
}

async::Task<void> Publisher::drain(uint32_t ms) {
    const auto wait = [](async::Signal &idle) -> async::Task<void> { co_await idle.wait(); };
    const PublisherPtr self = shared_from_this(); // its run may end meanwhile
    const bool is_sent = co_await async::within(node_.loop_, ms, wait(idle_));
    if (!is_sent && !self->events_.empty()) {
        self->events_.erase(std::next(self->events_.begin(), self->is_posting_ ? 1 : 0), self->events_.end());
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
        found = std::make_shared<Publisher>(*this, space, uid);
        all_.add(*found);
    }
    return found;
}

} // namespace kube32::kubelet
