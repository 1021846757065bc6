// Only the builds with a board's heap need this, and they run on Linux.
#include "kube32/platform/send_queue.hpp"

#include <sys/ioctl.h>
#include <sys/socket.h>

namespace kube32::platform {

size_t unacknowledged_bytes(int socket) {
    sockaddr_storage peer{};
    socklen_t size = sizeof peer;
    // Linux still counts the bytes of a connection that was reset.
    const bool is_connected = getpeername(socket, reinterpret_cast<sockaddr *>(&peer), &size) == 0;
    int bytes = 0;
    return is_connected && ioctl(socket, TIOCOUTQ, &bytes) == 0 ? size_t(bytes) : 0;
}

} // namespace kube32::platform
