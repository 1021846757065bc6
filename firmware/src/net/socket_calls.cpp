// A socket's number tells which kind it is.
#include "socket_calls.hpp"

#include "kube32/net/serial_link.hpp"
#include "kube32/platform/send_queue.hpp"
#include "kube32/platform/virtual_time.hpp"

#include <sys/socket.h>

namespace kube32::net {

ssize_t socket_receive(int socket, MutableBytes into) {
    return async::is_virtual(socket) ? SerialLink::current()->sockets().receive(socket, into, false)
                                     : recv(socket, into.data(), into.size(), MSG_DONTWAIT);
}

ssize_t socket_send(int socket, Bytes data) {
    platform::note_traffic();
    return async::is_virtual(socket) ? SerialLink::current()->sockets().send(socket, data)
                                     : send(socket, data.data(), data.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
}

ssize_t socket_peek(int socket) {
    uint8_t byte = 0;
    return async::is_virtual(socket) ? SerialLink::current()->sockets().receive(socket, {&byte, 1}, true)
                                     : recv(socket, &byte, 1, MSG_PEEK | MSG_DONTWAIT);
}

void socket_hang_up(int socket) {
    if (async::is_virtual(socket)) {
        SerialLink::current()->sockets().hang_up(socket);
    } else {
        shutdown(socket, SHUT_RD);
    }
}

size_t socket_queued_bytes(int socket) {
    return async::is_virtual(socket) ? 0 : platform::unacknowledged_bytes(socket);
}

} // namespace kube32::net
