// Channels (pod ABI, kube32_channel_*): one queue for each name on each node and namespace, and who reads
// first gets the message. What is published on a topic also lands in the queue of that name.
//
// A hub and its tables are used by one thread at a time: the node's lock is around calls that reach them.
#pragma once

#include "kube32/base/bytes.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/wasm/interlocks.hpp"

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kube32::wasm {

class ChannelTable;

// All channels of a node. A queue is there while a pod has it open.
class ChannelHub {
  public:
    explicit ChannelHub(uint64_t most_bytes = limits::node_channel_bytes) : most_bytes_(most_bytes) {}

    // Puts in what was published; false if nobody has the channel open, or it or the node is full, or the
    // message too long.
    bool feed(std::string_view space, std::string_view name, Bytes message);

  private:
    friend class ChannelTable;
    struct Queue {
        std::string space;
        std::string name;
        uint32_t readers = 0; // handles that lead here
        std::vector<std::string> messages;
    };
    Queue *find(std::string_view space, std::string_view name);
    Queue &enter(std::string_view space, std::string_view name);
    void leave(Queue &queue);
    bool put(Queue &queue, Bytes message);
    std::string take(Queue &queue);

    std::vector<std::unique_ptr<Queue>> queues_;
    Interlocks interlocks_;
    const uint64_t most_bytes_; // of all messages that wait
    uint64_t waiting_bytes_ = 0;
};

// The channels of one pod by handle, the lowest free number from 1. Results below zero are the ABI's errors.
class ChannelTable {
  public:
    ChannelTable(ChannelHub &hub, std::string_view space) : hub_(hub), space_(space) {}
    ~ChannelTable() { close_all(); }
    ChannelTable(const ChannelTable &) = delete;
    ChannelTable &operator=(const ChannelTable &) = delete;

    // A new handle, also for a name that is open already.
    int32_t open(std::string_view name);
    // The message's length; -11 if it is too long, or the queue or the node is full.
    int32_t send(uint32_t handle, Bytes message);
    // The oldest message, which is gone then. Without one, `error` says why: -11 or -9.
    std::optional<std::string> receive(uint32_t handle, int32_t &error);
    int32_t close(uint32_t handle);
    // Also withdraws the pod's members of interlocks.
    void close_all();
    // Their names have the scope of a channel's.
    int32_t interlock(std::string_view name, uint32_t operation) {
        has_interlocks_ = true;
        return hub_.interlocks_.operate(this, space_, name, operation);
    }
    bool has_interlocks() const { return has_interlocks_; }

    // The open channels by handle, and opening them again under their handles.
    uint32_t count() const { return uint32_t(open_.size()); }
    uint32_t handle(uint32_t place) const { return open_[place].handle; }
    std::string_view name(uint32_t place) const { return open_[place].queue->name; }
    void reopen(uint32_t handle, std::string_view name);

  private:
    struct Open {
        uint32_t handle;
        ChannelHub::Queue *queue;
    };
    Open *find(uint32_t handle);

    ChannelHub &hub_;
    std::string space_;
    std::vector<Open> open_;
    bool has_interlocks_ = false;
};

} // namespace kube32::wasm
