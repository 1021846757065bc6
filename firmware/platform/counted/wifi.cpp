// Charges the counted heap for the frames that the Wi-Fi driver and lwIP hold on a board without PSRAM. The
// linker puts these functions around the node's socket calls.
//
// A received segment takes one of the slots in RTC memory, or else is charged, until the node has read all of
// it. A sent one is charged until the next poll or, on a network with the board's MTU, until it is
// acknowledged. What a pod's socket receives is not charged: a chip copies it to the pod's buffer at once,
// and admits no more than fits there.
#include "../esp32s3/frame_memory.hpp"
#include "kube32/base/memory.hpp"
#include "kube32/generated/board.hpp"
#include "kube32/generated/board_heap.hpp"
#include "kube32/platform/send_queue.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <ctime>
#include <mutex>
#include <span>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

// NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names
extern "C" {
int __real_connect(int, const sockaddr *, socklen_t);
int __real_accept(int, sockaddr *, socklen_t *);
int __real_close(int);
int __real_poll(pollfd *, nfds_t, int);
ssize_t __real_recv(int, void *, size_t, int);
ssize_t __real_recvmsg(int, msghdr *, int);
ssize_t __real_send(int, const void *, size_t, int);
}

namespace kube32::wifi_model {

namespace {

constexpr size_t segment_bytes = board::small_mtu - 40;
constexpr size_t window_segments = board::tcp_mailbox;
constexpr size_t most_received = 2 * window_segments; // of all sockets: see esp32s3/wifi.cpp
constexpr size_t send_buffer_segments = 5760 / segment_bytes;
constexpr size_t sent_block_bytes = segment_bytes + 96; // with its headers, pbuf and tcp_seg

// The driver's buffer for a segment. Its own header and those of 802.11, IP and TCP count towards the limit.
constexpr size_t driver_bytes(size_t payload_bytes) {
    const size_t frame_bytes = payload_bytes + 130;
    return frame_bytes > 500 ? 1700 : frame_bytes + 100;
}

// The copy that esp32s3/wifi.cpp gives to lwIP.
constexpr size_t copy_bytes(size_t payload_bytes) {
    return payload_bytes + 54 + 24;
}

struct Segment {
    void *block; // nullptr in a slot
    size_t unread_bytes;
};

struct Connection {
    int socket = -1;
    bool is_of_pod = false;
    size_t received_count = 0;
    size_t sent_count = 0;
    std::array<Segment, window_segments> received{};
    std::array<void *, send_buffer_segments> sent{};
};

constinit std::mutex mutex;
constinit std::array<Connection, 32> connections;
constinit size_t received_total = 0;
constinit size_t free_slots = board::frame_slots;

Connection *find(int socket) {
    const auto found = std::ranges::find(connections, socket, &Connection::socket);
    return found != connections.end() ? &*found : nullptr;
}

void track(int socket) {
    int domain = 0, type = 0;
    socklen_t size = sizeof domain;
    getsockopt(socket, SOL_SOCKET, SO_DOMAIN, &domain, &size);
    getsockopt(socket, SOL_SOCKET, SO_TYPE, &type, &size);
    const std::lock_guard lock(mutex);
    Connection *unused = find(-1);
    if (board::wifi_buffer_bytes != 0 && domain == AF_INET && type == SOCK_STREAM && unused != nullptr) {
        unused->socket = socket;
        unused->is_of_pod = false;
    }
}

// Allocates the segments that have arrived. The chip would drop those that find no memory.
void receive(Connection &connection) {
    int queued = 0;
    ioctl(connection.socket, FIONREAD, &queued);
    auto arrived_bytes = size_t(queued);
    for (const Segment &segment : std::span(connection.received).first(connection.received_count)) {
        arrived_bytes -= std::min(arrived_bytes, segment.unread_bytes);
    }
    while (arrived_bytes != 0 && connection.received_count < window_segments &&
           received_total < most_received) {
        const size_t bytes = std::min(arrived_bytes, segment_bytes);
        const bool is_large = driver_bytes(bytes) == board::driver_buffer_bytes;      // it lies in RTC memory
        void *volatile frame = is_large ? nullptr : std::malloc(driver_bytes(bytes)); // not optimized away
        const bool has_frame = is_large || frame != nullptr;
        const bool is_admitted =
            received_total < std::max(window_segments + 2, board::frame_slots) ||
            memory::has_free(memory::Work::queues, copy_bytes(bytes) + memory::ordinary_text_bytes);
        const bool is_copied = has_frame && is_admitted;
        const bool has_slot = is_copied && free_slots != 0;
        void *block = is_copied && !has_slot ? std::malloc(copy_bytes(bytes)) : nullptr;
        std::free(frame);
        if (block == nullptr && !has_slot) {
            return;
        }
        free_slots -= has_slot;
        connection.received[connection.received_count++] = {block, bytes};
        received_total++;
        arrived_bytes -= bytes;
    }
}

void consume(Connection &connection, size_t bytes) {
    while (bytes != 0 && connection.received_count != 0) {
        Segment &first = connection.received[0];
        const size_t taken = std::min(bytes, first.unread_bytes);
        bytes -= taken;
        first.unread_bytes -= taken;
        if (first.unread_bytes == 0) {
            free_slots += first.block == nullptr;
            std::free(first.block);
            std::shift_left(connection.received.begin(), connection.received.end(), 1);
            connection.received_count--;
            received_total--;
        }
    }
}

void release_sent(Connection &connection, size_t kept_count) {
    while (connection.sent_count > kept_count) {
        std::free(connection.sent[--connection.sent_count]);
    }
}

bool has_small_mtu(int socket) {
    int largest = 0;
    socklen_t size = sizeof largest;
    getsockopt(socket, IPPROTO_TCP, TCP_MAXSEG, &largest, &size);
    return size_t(largest) <= segment_bytes;
}

// With a larger MTU, Linux would delay acknowledgments that a board gets at once.
void acknowledge(Connection &connection) {
    if (connection.sent_count == 0) {
        return;
    }
    const size_t bytes =
        has_small_mtu(connection.socket) ? platform::unacknowledged_bytes(connection.socket) : 0;
    release_sent(connection, (bytes + segment_bytes - 1) / segment_bytes);
}

void acknowledge_all() {
    const int error = errno;
    const std::lock_guard lock(mutex);
    std::ranges::for_each(connections, acknowledge);
    errno = error;
}

// Frames queue up because a chip is slower than its peers. KUBE32_CPU_SLOWDOWN=N sleeps for N times the CPU
// time that this thread has used.
void slow_down() {
    static const char *const setting = std::getenv("KUBE32_CPU_SLOWDOWN");
    if (setting == nullptr) {
        return;
    }
    const auto used_us = [] {
        timespec used{};
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
        return uint64_t(used.tv_sec) * 1000000 + uint64_t(used.tv_nsec) / 1000;
    };
    static thread_local uint64_t paid_us = used_us(); // a restart with `exec` does not reset that clock
    constexpr uint64_t least_us = 100;
    if (const uint64_t owed_us = used_us() - paid_us; owed_us >= least_us) {
        usleep(useconds_t(owed_us * std::strtoul(setting, nullptr, 10)));
        paid_us = used_us();
    }
}

void receive_all() {
    const int error = errno;
    slow_down();
    const std::lock_guard lock(mutex);
    for (Connection &connection : connections) {
        if (connection.socket >= 0 && !connection.is_of_pod) {
            receive(connection);
        }
    }
    errno = error;
}

} // namespace

extern "C" {

int __wrap_connect(int socket, const sockaddr *address, socklen_t size) {
    track(socket);
    return __real_connect(socket, address, size);
}

int __wrap_accept(int listener, sockaddr *address, socklen_t *size) {
    const int socket = __real_accept(listener, address, size);
    if (socket >= 0) {
        track(socket);
    }
    return socket;
}

int __wrap_close(int socket) {
    {
        const std::lock_guard lock(mutex);
        if (Connection *connection = find(socket)) {
            consume(*connection, SIZE_MAX);
            release_sent(*connection, 0);
            connection->socket = -1;
        }
    }
    return __real_close(socket);
}

int __wrap_poll(pollfd *sockets, nfds_t count, int timeout_ms) {
    receive_all();
    acknowledge_all();
    const int ready = __real_poll(sockets, count, timeout_ms);
    acknowledge_all();
    return ready;
}

ssize_t __wrap_recv(int socket, void *into, size_t size, int flags) {
    receive_all();
    const ssize_t got = __real_recv(socket, into, size, flags);
    const std::lock_guard lock(mutex);
    if (Connection *connection = find(socket); connection != nullptr && got > 0 && (flags & MSG_PEEK) == 0) {
        consume(*connection, size_t(got));
    }
    return got;
}

// Only platform::receive_held calls it.
ssize_t __wrap_recvmsg(int socket, msghdr *message, int flags) {
    {
        const std::lock_guard lock(mutex);
        if (Connection *connection = find(socket)) {
            connection->is_of_pod = true;
            consume(*connection, SIZE_MAX);
        }
    }
    return __real_recvmsg(socket, message, flags);
}

ssize_t __wrap_send(int socket, const void *data, size_t size, int flags) {
    receive_all();
    if (has_small_mtu(socket)) { // a paced sender sees acknowledgments between two polls
        acknowledge_all();
    }
    const ssize_t sent = __real_send(socket, data, size, flags);
    const std::lock_guard lock(mutex);
    Connection *connection = find(socket);
    for (ssize_t left = sent;
         connection != nullptr && left > 0 && connection->sent_count < send_buffer_segments;
         left -= ssize_t(segment_bytes)) {
        connection->sent[connection->sent_count++] = std::malloc(sent_block_bytes);
    }
    return sent;
}
}

} // namespace kube32::wifi_model
// NOLINTEND(bugprone-reserved-identifier)
