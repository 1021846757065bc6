// The records and the unsent data of a session are in the heap. Only a node with PSRAM has one.
#include "streams.hpp"

#include "kube32/base/memory.hpp"

#include <algorithm>
#include <array>

namespace kube32::kubelet {

TlsConnection::TlsConnection(SocketContext &context, std::unique_ptr<net::Stream> stream, int number)
    : StreamConnection(context, number), stream_(std::move(stream)), has_unsent_(loop_) {
    tasks_.spawn(read_all());
    tasks_.spawn(write_all());
}

// A read can suspend, during which the pod's buffer may move.
async::Task<void> TlsConnection::read_all() {
    std::array<uint8_t, 1024> piece;
    while (!has_ended_ && error_ == 0) {
        if (received_.free_bytes() < piece.size()) {
            has_space_.clear();
            co_await has_space_.wait();
            continue;
        }
        const int32_t got = co_await stream_->read(piece);
        if (got > 0 && !is_closed()) {
            received_.append(Bytes(piece).first(size_t(got)));
        }
        has_ended_ = got == 0;
        fail(got < 0 ? int32_t(abi::K32_ERR_CONNRESET) : 0);
    }
}

async::Task<void> TlsConnection::write_all() {
    while (error_ == 0) {
        co_await has_unsent_.wait();
        const std::string data = std::exchange(unsent_, {});
        refresh();
        const bool is_written = co_await stream_->write(as_bytes(data));
        if (!is_written) {
            fail(abi::K32_ERR_CONNRESET);
        }
        if (unsent_.empty()) {
            has_unsent_.clear();
        }
    }
}

int32_t TlsConnection::send(Bytes data) {
    const size_t count = std::min(data.size(), size_t(limits::pod_socket_send_bytes) - unsent_.size());
    if (count == 0) {
        return data.empty() ? 0 : int32_t(abi::K32_ERR_AGAIN);
    }
    if (!memory::has_room_for(unsent_, count)) {
        return abi::K32_ERR_NOMEM;
    }
    unsent_ += as_text(data.first(count));
    has_unsent_.set();
    return int32_t(count);
}

bool TlsConnection::is_delivered() const {
    return !has_unsent_.is_set() && StreamConnection::is_delivered();
}

// After a close. The alert waits until the socket is sure to have space for it.
void TlsConnection::wake() {
    if (error_ == 0 && is_delivered()) {
        stream_->end_writes();
    }
    StreamConnection::wake();
}

void TlsConnection::drop(bool is_abrupt) {
    if (is_abrupt) {
        stream_->reset_on_close();
    }
    stream_.reset();
}

} // namespace kube32::kubelet
