// Replaces poll, which ESP-IDF implements with the virtual file system's select. That takes about 70 locks in
// each turn of the node's loop. The loop polls only sockets, so it can ask lwIP directly.
#include <lwip/sockets.h>
#include <sys/poll.h>

// NOLINTNEXTLINE(bugprone-reserved-identifier): the linker sets the name
extern "C" int __wrap_poll(pollfd *sockets, nfds_t count, int timeout_ms) {
    return lwip_poll(sockets, count, timeout_ms);
}
