#include "context.hpp"

#include "connection.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/formats/crc32.hpp"

namespace kube32::kubelet {

SocketContext::SocketContext(async::Loop &its_loop, async::Signal &stir, Log &log, uint32_t sockets)
    : loop(its_loop), allowed_sockets(sockets), stir_(stir), log_(log) {}

SocketContext::~SocketContext() = default;

void SocketContext::wake() {
    has_news_ = true;
    stir_.set();
}

void SocketContext::log(const std::string &line) {
    const uint32_t checksum = crc32(as_bytes(line));
    if (std::exchange(last_line_checksum_, checksum) != checksum) {
        log_.write(line);
    }
}

void SocketContext::linger(std::unique_ptr<Connection> connection) {
    if (connection->is_lingering()) {
        lingering_.push_back(std::move(connection));
    }
}

std::vector<std::unique_ptr<Connection>> SocketContext::take_lingering() {
    return std::exchange(lingering_, {});
}

bool SocketContext::is_affordable() {
    constexpr size_t connection_heap_bytes = 2048; // lwIP's control blocks, and our own
    for (size_t index = 0; index < lingering_.size();) {
        Connection &connection = *lingering_[index];
        if (used_sockets + lingering_.size() > allowed_sockets) {
            connection.give_way();
        }
        if (connection.is_lingering()) {
            index++;
        } else {
            std::swap(lingering_[index], lingering_.back());
            lingering_.pop_back();
        }
    }
    const bool has_socket = used_sockets + lingering_.size() <= allowed_sockets;
    return has_socket && memory::has_free(memory::Work::queues, connection_heap_bytes);
}

async::Task<void> SocketContext::until_affordable() {
    constexpr uint32_t retry_ms = 20;
    while (!is_affordable()) {
        co_await loop.sleep(retry_ms);
    }
}

} // namespace kube32::kubelet
