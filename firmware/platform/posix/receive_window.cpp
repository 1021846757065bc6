#include "kube32/platform/receive_window.hpp"

#include <sys/socket.h>
#include <sys/uio.h>

namespace kube32::platform {

// By `recvmsg`, platform/counted/wifi.cpp tells these reads from all others.
ssize_t receive_held(int socket, MutableBytes into) {
    iovec piece{into.data(), into.size()};
    msghdr message{};
    message.msg_iov = &piece;
    message.msg_iovlen = 1;
    return recvmsg(socket, &message, MSG_DONTWAIT);
}

void reopen_window(int, size_t) {}

void admit_peer(int, bool) {}

} // namespace kube32::platform
