// Channels of the pods of a node.
#include "kube32/wasm/channels.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/generated/abi.hpp"

#include <algorithm>
#include <utility>

namespace kube32::wasm {

ChannelHub::Queue *ChannelHub::find(std::string_view space, std::string_view name) {
    for (const auto &queue : queues_) {
        if (queue->name == name && queue->space == space) {
            return queue.get();
        }
    }
    return nullptr;
}

ChannelHub::Queue &ChannelHub::enter(std::string_view space, std::string_view name) {
    Queue *queue = find(space, name);
    if (queue == nullptr) {
        queues_.push_back(std::make_unique<Queue>());
        queue = queues_.back().get();
        queue->space = space;
        queue->name = name;
    }
    queue->readers++;
    return *queue;
}

void ChannelHub::leave(Queue &queue) {
    if (--queue.readers == 0) {
        for (const std::string &message : queue.messages) {
            waiting_bytes_ -= message.size();
        }
        std::erase_if(queues_, [&](const auto &other) { return other.get() == &queue; });
    }
}

bool ChannelHub::put(Queue &queue, Bytes message) {
    if (queue.messages.size() >= abi::channel_messages || message.size() > abi::message_bytes ||
        waiting_bytes_ + message.size() > most_bytes_ ||
        !memory::has_room(memory::Work::queues, message.size())) {
        return false;
    }
    waiting_bytes_ += message.size();
    queue.messages.emplace_back(as_text(message));
    return true;
}

// The oldest message; there is one.
std::string ChannelHub::take(Queue &queue) {
    std::string oldest = std::move(queue.messages.front());
    queue.messages.erase(queue.messages.begin());
    waiting_bytes_ -= oldest.size();
    return oldest;
}

bool ChannelHub::feed(std::string_view space, std::string_view name, Bytes message) {
    Queue *queue = find(space, name);
    return queue != nullptr && put(*queue, message);
}

ChannelTable::Open *ChannelTable::find(uint32_t handle) {
    const auto found =
        std::find_if(open_.begin(), open_.end(), [&](const Open &o) { return o.handle == handle; });
    return found == open_.end() ? nullptr : &*found;
}

int32_t ChannelTable::open(std::string_view name) {
    if (name.empty() || name.size() > limits::pod_channel_name_bytes) {
        return abi::K32_ERR_INVAL;
    }
    if (open_.size() >= std::min<uint64_t>(limits::pod_channels, abi::channels)) {
        return abi::K32_ERR_NOMEM;
    }
    uint32_t handle = 1;
    for (const Open &channel : open_) {
        handle += channel.handle == handle ? 1 : 0;
    }
    reopen(handle, name);
    return int32_t(handle);
}

void ChannelTable::reopen(uint32_t handle, std::string_view name) {
    const auto after =
        std::find_if(open_.begin(), open_.end(), [&](const Open &o) { return o.handle > handle; });
    open_.insert(after, Open{handle, &hub_.enter(space_, name)});
}

int32_t ChannelTable::send(uint32_t handle, Bytes message) {
    const Open *channel = find(handle);
    if (channel == nullptr) {
        return abi::K32_ERR_BADF;
    }
    return hub_.put(*channel->queue, message) ? int32_t(message.size()) : int32_t(abi::K32_ERR_AGAIN);
}

std::optional<std::string> ChannelTable::receive(uint32_t handle, int32_t &error) {
    const Open *channel = find(handle);
    if (channel == nullptr || channel->queue->messages.empty()) {
        error = channel == nullptr ? abi::K32_ERR_BADF : abi::K32_ERR_AGAIN;
        return std::nullopt;
    }
    return hub_.take(*channel->queue);
}

int32_t ChannelTable::close(uint32_t handle) {
    Open *channel = find(handle);
    if (channel == nullptr) {
        return abi::K32_ERR_BADF;
    }
    hub_.leave(*channel->queue);
    open_.erase(open_.begin() + (channel - open_.data()));
    return 0;
}

void ChannelTable::close_all() {
    for (const Open &channel : open_) {
        hub_.leave(*channel.queue);
    }
    open_.clear();
    hub_.interlocks_.forget(this);
}

} // namespace kube32::wasm
