// What the node tells about its pods and itself: `kubectl get events`, `kubectl describe pod`.
#pragma once

#include "kube32/async/tasks.hpp"
#include "kube32/client/api.hpp"
#include "kube32/generated/events.hpp"

#include <array>
#include <list>
#include <string>
#include <vector>

namespace kube32::kubelet {

// Writes Events in the background. The same reason and message about the same object is one Event, whose
// count grows; many different messages become one too, which shows the last. What cannot be written soon is
// dropped.
class Events {
  public:
    Events(async::Loop &loop, client::Api &api, std::string node);

    // `part`: of the object, such as "spec.containers{web}"; may be empty.
    template <size_t Fields, class... Values>
    void tell(const client::Object &about, std::string part, const events::Words<Fields> &event,
              const Values &...values) {
        const std::array<Field, Fields> fields{Field(values)...};
        add(about, std::move(part), event.reason, event.type, filled(event.message, fields));
    }
    // About the node itself.
    template <size_t Fields, class... Values>
    void tell_of_node(const events::Words<Fields> &event, const Values &...values) {
        if (const client::ObjectPtr node = own_node()) {
            tell(*node, "", event, values...);
        }
    }
    // Returns when what was told is written, or dropped.
    async::Task<void> written();
    // Waits for the Event that was queued last. False if it was dropped.
    async::Task<bool> confirm_last();

  private:
    // What is remembered is only compared: a number takes less than a text.
    static uint64_t id_of(const std::string &text);
    // Dozens wait after a boot, so their texts share one block.
    struct Event {
        // The object's kind, namespace, name, uid, version and part, each on a line; then the message.
        std::string lines;
        std::string_view reason;
        std::string_view type;
        uint64_t key = 0;
        uint64_t unix_us = 0;
    };
    // As in client-go: more messages than this, for one reason and within a time, become one Event.
    static constexpr size_t most_similar = 10;
    // An Event that is there, and different messages for one subject. These records outlive their pods, so
    // they own no heap blocks, which would fragment the heap.
    struct Written {
        uint64_t key = 0;
        uint64_t suffix = 0; // of the Event's name
        uint64_t count = 1;
    };
    struct Similar {
        uint64_t since_ms = 0;
        uint32_t subject = 0;
        uint32_t count = 0;
        std::array<uint32_t, most_similar> messages{};
    };

    client::ObjectPtr own_node() const;
    void add(const client::Object &about, std::string part, std::string_view reason, std::string_view type,
             std::string message);
    bool is_one_of_many(const std::string &subject, const std::string &message);
    async::Task<void> write();
    async::Task<client::Answer> write_one(const Event &event);

    async::Loop &loop_;
    client::Api &api_;
    const std::string node_;
    std::list<Event> waiting_;
    std::vector<Written> written_; // the latest last
    std::vector<Similar> similar_;
    uint64_t last_key_ = 0;
    uint32_t serial_ = 0;
    bool is_writing_ = false;
    async::Tasks tasks_;
};

} // namespace kube32::kubelet
