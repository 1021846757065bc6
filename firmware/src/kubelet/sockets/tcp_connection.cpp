// Received frames are copied to the pod's buffer at once, and the window reopens only as the pod reads. Sent
// data goes straight to TCP, but only as much as the container is charged for.
#include "streams.hpp"

#include "../../net/socket_calls.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/generated/board.hpp"
#include "kube32/platform/receive_window.hpp"
#include "kube32/platform/send_queue.hpp"
#include "kube32/platform/virtual_time.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>

namespace kube32::kubelet {

namespace {

constexpr size_t small_segment_bytes = board::small_mtu - 40;

bool is_retryable(int error) {
    return error == EAGAIN || error == EWOULDBLOCK || error == EINTR || error == ENOMEM;
}

} // namespace

TcpConnection::TcpConnection(SocketContext &context, net::Socket socket)
    : StreamConnection(context, socket.number()), socket_(std::move(socket)) {
    tasks_.spawn(read_all());
}

TcpConnection::~TcpConnection() {
    tasks_.close();
}

async::Task<void> TcpConnection::read_all() {
    while (!has_ended_ && error_ == 0) {
        if (received_.free_bytes() == 0) {
            has_space_.clear();
            co_await has_space_.wait();
            continue;
        }
        co_await loop_.readable(number_);
        read_arrived();
    }
}

void TcpConnection::read_arrived() {
    std::array<uint8_t, small_segment_bytes> discarded;
    ssize_t got = 1;
    for (size_t total = 0; got > 0 && total < limits::pod_socket_bytes && received_.free_bytes() != 0;
         total += size_t(got)) {
        if (is_closed()) {
            got = platform::receive_held(number_, discarded);
            platform::reopen_window(number_, size_t(std::max<ssize_t>(got, 0)));
        } else {
            got = platform::receive_held(number_, received_.space());
            received_.commit(size_t(std::max<ssize_t>(got, 0)));
        }
    }
    has_ended_ = got == 0;
    if (has_ended_ && is_closed()) {
        wake_in(0); // lwIP may reclaim a connection in TIME_WAIT without telling its socket
    }
    const bool is_broken = got < 0 && !is_retryable(errno);
    fail(is_broken ? int32_t(abi::K32_ERR_CONNRESET) : 0);
}

int32_t TcpConnection::receive(MutableBytes into) {
    const int32_t count = StreamConnection::receive(into);
    if (count > 0) {
        platform::reopen_window(number_, size_t(count));
    }
    return count;
}

// Unacknowledged data is in the node's heap. While that is short, one segment at a time is sent, or none.
size_t TcpConnection::send_capacity() const {
    const auto most_bytes = size_t(limits::pod_socket_send_bytes);
    const size_t queued_bytes = platform::unacknowledged_bytes(number_);
    if (memory::has_free(memory::Work::grows, most_bytes)) {
        return queued_bytes <= most_bytes / 2 ? most_bytes - queued_bytes : 0;
    }
    const bool has_segment = queued_bytes == 0 && memory::has_free(memory::Work::queues, most_bytes);
    return has_segment ? small_segment_bytes : 0;
}

int32_t TcpConnection::send(Bytes data) {
    if (data.empty()) {
        return 0;
    }
    const Bytes piece = data.first(std::min(data.size(), send_capacity()));
    if (!piece.empty()) {
        // lwIP allocates a whole segment for each write that it sends at once, however short.
        const bool is_short = data.size() < small_segment_bytes;
        if (std::exchange(is_coalescing_, is_short) != is_short) {
            const int is_immediate = is_short ? 0 : 1;
            setsockopt(number_, IPPROTO_TCP, TCP_NODELAY, &is_immediate, sizeof is_immediate);
        }
        const ssize_t sent = net::socket_send(number_, piece);
        if (sent > 0) {
            reset_delay();
            return int32_t(sent);
        }
        if (!is_retryable(errno)) {
            fail(abi::K32_ERR_CONNRESET);
            return error_;
        }
    }
    if (!std::exchange(is_congested_, true)) {
        wake_later();
    }
    return abi::K32_ERR_AGAIN;
}

void TcpConnection::wake() {
    if (is_closed()) {
        StreamConnection::wake();
        return;
    }
    is_congested_ = send_capacity() == 0;
    if (is_congested_) {
        wake_later();
    }
    refresh();
}

void TcpConnection::close() {
    platform::reopen_window(number_, received_.size());
    platform::note_traffic();
    shutdown(number_, SHUT_WR);
    StreamConnection::close();
}

void TcpConnection::drop(bool is_abrupt) {
    const net::Socket socket = std::move(socket_);
    if (is_abrupt) {
        socket.reset_on_close();
    }
}

net::Socket TcpConnection::release() {
    return is_readable() ? net::Socket() : std::move(socket_);
}

} // namespace kube32::kubelet
