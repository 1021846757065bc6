#include "receive_buffer.hpp"

#include "kube32/base/assert.hpp"

#include <algorithm>
#include <bit>

namespace kube32::kubelet {

namespace {

size_t ring_bytes() {
    return size_t(limits::pod_socket_bytes);
}

} // namespace

ReceiveBuffer::ReceiveBuffer(SocketContext &context)
    : context_(&context), index_(uint32_t(std::countr_one(context.used_buffers))) {
    KUBE32_ASSERT(index_ < context.allowed_sockets);
    context.used_buffers |= 1U << index_;
}

uint8_t *ReceiveBuffer::data() const {
    return context_->buffers.data() + index_ * ring_bytes();
}

MutableBytes ReceiveBuffer::space() const {
    const size_t end = (begin_ + size_) % ring_bytes();
    return {data() + end, std::min(free_bytes(), ring_bytes() - end)};
}

void ReceiveBuffer::append(Bytes data) {
    KUBE32_ASSERT(data.size() <= free_bytes());
    while (!data.empty()) {
        const MutableBytes into = space();
        const size_t count = std::min(into.size(), data.size());
        std::memcpy(into.data(), data.data(), count);
        commit(count);
        data = data.subspan(count);
    }
}

size_t ReceiveBuffer::take(MutableBytes into) {
    const size_t total = std::min(into.size(), size_);
    for (size_t done = 0; done < total;) {
        const size_t count = std::min(total - done, ring_bytes() - begin_);
        std::memcpy(into.data() + done, data() + begin_, count);
        skip(count);
        done += count;
    }
    return total;
}

void ReceiveBuffer::skip(size_t bytes) {
    begin_ = (begin_ + bytes) % ring_bytes();
    size_ -= bytes;
}

void ReceiveBuffer::release() {
    if (context_ != nullptr) {
        context_->used_buffers &= ~(1U << index_);
    }
    context_ = nullptr;
    size_ = 0;
}

} // namespace kube32::kubelet
