// The data that a socket has received and its pod has not read: a ring in the container's part of the pod
// pool.
#pragma once

#include "context.hpp"

#include "kube32/base/bytes.hpp"

namespace kube32::kubelet {

class ReceiveBuffer {
  public:
    // Takes one of the context's buffers. A container never has more sockets than buffers.
    explicit ReceiveBuffer(SocketContext &context);
    ~ReceiveBuffer() { release(); }
    ReceiveBuffer(const ReceiveBuffer &) = delete;
    ReceiveBuffer &operator=(const ReceiveBuffer &) = delete;

    size_t size() const { return size_; }
    size_t free_bytes() const { return size_t(limits::pod_socket_bytes) - size_; }
    // The next contiguous free bytes, to be filled before anything else runs.
    MutableBytes space() const;
    void commit(size_t bytes) { size_ += bytes; }
    // It must fit.
    void append(Bytes data);
    // Removes as much as fits `into`, and returns the count.
    size_t take(MutableBytes into);
    void skip(size_t bytes);
    // Drops the data, and returns the buffer to the context. It must not be filled afterwards.
    void release();

  private:
    uint8_t *data() const;

    SocketContext *context_;
    uint32_t index_;
    size_t begin_ = 0;
    size_t size_ = 0;
};

} // namespace kube32::kubelet
