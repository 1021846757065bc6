// What pods publish. The node delivers an event to its own subscribers at once, and the control plane to the
// others. Each subscriber gets an event at most once, in the order of its publisher.
// Behind a slow control plane, a Device's waiting readings collapse into the newest.
#pragma once

#include "log.hpp"

#include "kube32/async/slots.hpp"
#include "kube32/async/tasks.hpp"
#include "kube32/base/bytes.hpp"
#include "kube32/generated/limits.hpp"

#include <functional>
#include <list>
#include <memory>
#include <string>

namespace kube32::kubelet {

// Tells a control plane in this program that it cannot rely on the events of its own Devices.
void note_lost_event(std::string_view topic);

// Lists of pods are written ",A,B,", or like this.
inline constexpr std::string_view all_pods = "*";

// How the node handles the events of its pods.
struct EventRoutes {
    // Sends an event of the pod with this uid to the control plane. `local` is the result of `deliver`.
    std::function<async::Task<void>(std::string space, std::string uid, std::string topic,
                                    std::string payload, std::string local)>
        send;
    // Delivers it to the node's subscribers that `only` lists, and returns their list. Returns nothing if the
    // control plane delivers to them.
    std::function<std::string(const std::string &space, const std::string &topic, const std::string &payload,
                              std::string_view only, bool is_repeat)>
        deliver = {};
    // Whether an event on this topic has nowhere to go.
    std::function<bool(std::string_view topic)> refuses = {};
};

class Publishers;

// The events of one pod that wait. It lives until they are sent, also when the pod has ended.
class Publisher final : public async::Waiter, public std::enable_shared_from_this<Publisher> {
  public:
    Publisher(Publishers &node, std::string space, std::string uid);
    const std::string &space() const { return space_; }
    const std::string &uid() const { return uid_; }
    // The pod came back from a migration under another uid.
    void become(const std::string &uid) { uid_ = uid; }

    // Takes an event: 0, or an error of the pod ABI. `is_repeat` marks a kept report that has not changed.
    int32_t publish(std::string_view topic, Bytes payload, bool is_repeat = false);
    // What is published from now on waits for `release`: the pod may be somebody else's.
    void hold() { is_held_ = true; }
    void release();
    // Waits until all that was published is sent. After `ms` the rest is lost: what a replacement of the pod
    // publishes must not arrive before it.
    async::Task<void> drain(uint32_t ms);

  private:
    struct Event {
        std::string topic;
        std::string payload;
        uint32_t shape; // of a Device's report; else 0
        uint32_t published_ms;
        bool is_urgent; // it is not just a further reading
        bool is_repeat;
        bool is_routed = false;
        std::string local = {}; // the result of `deliver`
    };
    bool is_stalled() const;
    bool is_behind() const;
    bool can_collapse(uint32_t shape) const;
    bool is_full(size_t payload_bytes) const;
    void route();
    static async::Task<void> send_all(std::shared_ptr<Publisher> self);
    void wake();

    Publishers &node_;
    const std::string space_;
    std::string uid_;
    Bucket bucket_;
    std::list<Event> events_;
    std::unique_ptr<async::Slot> slot_;
    async::Signal idle_;
    uint32_t posted_ms_ = 0; // when the first event began to wait for its slot; it may wrap
    uint32_t last_shape_ = 0;
    bool is_posting_ = false; // the first event
    bool is_held_ = false;
};
using PublisherPtr = std::shared_ptr<Publisher>;

// Those of a node, by the uid of their pods: a run that follows another goes on with its queue.
class Publishers {
  public:
    Publishers(async::Loop &loop, EventRoutes routes)
        : loop_(loop), routes_(std::move(routes)), slots_(loop, limits::node_publish_slots), sending_(loop) {}
    PublisherPtr of(const std::string &space, const std::string &uid);

  private:
    friend class Publisher;
    async::Loop &loop_;
    const EventRoutes routes_;
    async::Slots slots_;
    async::Tasks sending_;
    async::Waiters all_; // each leaves when it is destroyed
};

} // namespace kube32::kubelet
