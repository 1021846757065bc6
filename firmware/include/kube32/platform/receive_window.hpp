// Flow control for a TCP connection whose reader may stall.
//
// lwIP keeps unread data in the network driver's frames, of which all connections share a few. So a pod's
// data is copied out at once, and the window stays closed until the pod has read it. A computer's kernel has
// its own buffers, and needs none of this.
#pragma once

#include "kube32/base/bytes.hpp"

#include <sys/types.h>

namespace kube32::platform {

// Like `recv` without waiting, but the peer may send no more in its place until `reopen_window`.
// It must not be called again after it has returned 0.
ssize_t receive_held(int socket, MutableBytes into);
void reopen_window(int socket, size_t bytes);
// Whether a listener's backlog takes one peer, or none. A peer that is not admitted repeats its SYN.
void admit_peer(int listener, bool is_admitted);

} // namespace kube32::platform
