// Calls on a connected socket, which is either the system's or a stream of the USB link. None of them blocks.
#pragma once

#include "kube32/generated/link.hpp"
#include "kube32/net/stream.hpp"

#include <sys/types.h>

namespace kube32::net {

// These return -1 and set errno if they fail.
ssize_t socket_receive(int socket, MutableBytes into);
ssize_t socket_send(int socket, Bytes data);
// 1 if there is something to read, and 0 at the end of the stream.
ssize_t socket_peek(int socket);

// Whoever waits for the peer finds the end of the stream.
void socket_hang_up(int socket);
// The heap that sent data takes until the peer acknowledges it.
size_t socket_queued_bytes(int socket);

// Like `connect`. On the USB link, the computer decides by `purpose` whether the node may connect.
async::Task<Result<Socket>> connect_for(usb_link::Purpose purpose, async::Loop &loop, std::string host,
                                        uint16_t port);

} // namespace kube32::net
