// The state of a TCP connection's send queue.
#pragma once

#include <cstddef>

namespace kube32::platform {

// The bytes that were written and that the peer has not acknowledged. It is 0 once the connection has broken.
size_t unacknowledged_bytes(int socket);

} // namespace kube32::platform
