// After a close, a connection reads on, because closing with unread data would reset it and lose sent data.
#include "streams.hpp"

#include "kube32/platform/send_queue.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>

namespace kube32::kubelet {

// The node's own connections give up after three keep-alive probes, which a bad link soon loses in a row.
// A peer whose window is closed responds only to lwIP's window probes, which are 24 s apart.
StreamConnection::StreamConnection(SocketContext &context, int number)
    : Connection(context), number_(number), received_(context), has_space_(loop_), tasks_(loop_) {
    const int keepalive_probes = 16;
    setsockopt(number_, IPPROTO_TCP, TCP_KEEPCNT, &keepalive_probes, sizeof keepalive_probes);
}

int32_t StreamConnection::receive(MutableBytes into) {
    if (!is_readable() && !into.empty()) {
        return abi::K32_ERR_AGAIN;
    }
    has_space_.set();
    return int32_t(received_.take(into));
}

void StreamConnection::close() {
    context_ = nullptr;
    received_.release();
    has_space_.set();
    linger_until_ms_ = loop_.now_ms() + abi::net_linger_ms;
    reset_delay();
    StreamConnection::wake();
}

void StreamConnection::give_way() {
    if (is_lingering() && is_delivered()) {
        finish();
    }
}

// Neither lwIP nor Linux signals an acknowledgment, so it is polled.
void StreamConnection::wake_later() {
    constexpr uint32_t first_ms = 2;
    constexpr uint32_t longest_ms = 64;
    delay_ms_ = std::clamp(2 * delay_ms_, first_ms, longest_ms);
    wake_in(delay_ms_);
}

void StreamConnection::wake() {
    const bool is_over = error_ != 0 || loop_.now_ms() >= linger_until_ms_;
    if (is_over || (has_ended_ && is_delivered())) {
        finish();
    } else {
        wake_later();
    }
}

bool StreamConnection::is_delivered() const {
    return platform::unacknowledged_bytes(number_) == 0;
}

// Without the reset, TCP would keep the data for a peer that never reads in the node's heap.
void StreamConnection::finish() {
    leave();
    tasks_.close();
    drop(!is_delivered());
    number_ = -1;
}

} // namespace kube32::kubelet
