// A buffer holds each datagram after a header with its sender and length. Those that do not fit are dropped.
#include "datagrams.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/platform/virtual_time.hpp"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>

namespace kube32::kubelet {

namespace {

struct DatagramHeader {
    uint32_t address = 0;
    uint16_t port = 0;
    uint16_t bytes = 0;

    MutableBytes raw() { return {reinterpret_cast<uint8_t *>(this), sizeof *this}; }
};

void store_datagram(ReceiveBuffer &buffer, Bytes datagram, Peer sender) {
    DatagramHeader header{sender.address, sender.port, uint16_t(datagram.size())};
    if (sizeof header + datagram.size() <= buffer.free_bytes()) {
        buffer.append(header.raw());
        buffer.append(datagram);
    }
}

// Removes the first datagram. The result has the count that fitted `into`.
DatagramHeader take_datagram(ReceiveBuffer &buffer, MutableBytes into) {
    DatagramHeader header;
    buffer.take(header.raw());
    const size_t count = buffer.take(into.first(std::min<size_t>(into.size(), header.bytes)));
    buffer.skip(header.bytes - count);
    header.bytes = uint16_t(count);
    return header;
}

sockaddr_in socket_address(Peer peer) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = peer.address;
    address.sin_port = peer.port;
    return address;
}

} // namespace

bool UdpSocket::open() {
    socket_ = net::Socket(socket(AF_INET, SOCK_DGRAM, 0));
    if (socket_) {
        tasks_.spawn(read_all());
    }
    return bool(socket_);
}

Error UdpSocket::open(const std::string &host, uint16_t port) {
    waiting_.emplace(context_);
    sockaddr_in own = socket_address({0, htons(port)});
    if (inet_pton(AF_INET, host.c_str(), &own.sin_addr) != 1) {
        return net::not_bound(host, port, EADDRNOTAVAIL);
    }
    if (!open() || bind(socket_.number(), reinterpret_cast<sockaddr *>(&own), sizeof own) != 0) {
        return net::not_bound(host, port, errno);
    }
    return {};
}

async::Task<void> UdpSocket::read_all() {
    while (true) {
        co_await context_.loop.readable(socket_.number());
        read_arrived();
    }
}

void UdpSocket::read_arrived() {
    constexpr int most_in_a_turn = 8; // lwIP's mailbox
    std::array<uint8_t, abi::net_datagram_bytes + 1> datagram;
    for (int count = 0; count < most_in_a_turn; count++) {
        sockaddr_in from{};
        socklen_t size = sizeof from;
        const ssize_t got = recvfrom(socket_.number(), datagram.data(), datagram.size(), MSG_DONTWAIT,
                                     reinterpret_cast<sockaddr *>(&from), &size);
        if (got < 0) {
            return;
        }
        if (size_t(got) <= abi::net_datagram_bytes) {
            deliver(Bytes(datagram).first(size_t(got)), {from.sin_addr.s_addr, from.sin_port});
        }
    }
}

void UdpSocket::deliver(Bytes datagram, Peer sender) {
    UdpExchange *found = nullptr;
    exchanges_.each([&](async::Waiter &entry) {
        UdpExchange *exchange = static_cast<UdpExchange::Entry &>(entry).exchange;
        found = exchange->peer == sender ? exchange : found;
    });
    if (found != nullptr) {
        store_datagram(found->received_, datagram, sender);
        found->refresh();
    } else if (waiting_ && admits(sender)) {
        if (!has_peer()) {
            context_.wake();
        }
        store_datagram(*waiting_, datagram, sender);
    }
}

// Each waiting datagram is delivered again, so that the new exchange gets all those of its peer.
std::unique_ptr<Connection> UdpSocket::accept() {
    std::unique_ptr<Connection> exchange;
    std::array<uint8_t, abi::net_datagram_bytes> datagram;
    for (size_t left = waiting_->size(); left != 0;) {
        const DatagramHeader header = take_datagram(*waiting_, datagram);
        const Peer sender{header.address, header.port};
        if (exchange == nullptr) {
            exchange = std::make_unique<UdpExchange>(*this, sender);
        }
        deliver(Bytes(datagram).first(header.bytes), sender);
        left -= sizeof header + header.bytes;
    }
    return exchange;
}

UdpExchange::UdpExchange(UdpSocket &socket, Peer its_peer)
    : Connection(socket.context_), number_(socket.socket_.number()), received_(socket.context_) {
    peer = its_peer;
    entry_.exchange = this;
    socket.exchanges_.add(entry_);
}

UdpExchange::UdpExchange(std::unique_ptr<UdpSocket> socket, Peer its_peer) : UdpExchange(*socket, its_peer) {
    own_socket_ = std::move(socket);
}

// The network driver queues sent frames in the node's heap. While that is short, they are paced.
int32_t UdpExchange::send(Bytes data) {
    constexpr size_t frame_bytes = 1700;
    constexpr uint32_t pace_ms = 20;
    if (data.size() > abi::net_datagram_bytes) {
        return abi::K32_ERR_TOOBIG;
    }
    const bool is_due = loop_.now_ms() >= sent_ms_ + pace_ms;
    if (!memory::has_free(is_due ? memory::Work::queues : memory::Work::grows, frame_bytes)) {
        if (!std::exchange(is_congested_, true)) {
            wake_in(pace_ms);
        }
        return abi::K32_ERR_AGAIN;
    }
    sent_ms_ = loop_.now_ms();
    const sockaddr_in to = socket_address(peer);
    platform::note_traffic();
    sendto(number_, data.data(), data.size(), MSG_DONTWAIT, reinterpret_cast<const sockaddr *>(&to),
           sizeof to);
    return int32_t(data.size());
}

int32_t UdpExchange::receive(MutableBytes into) {
    return is_readable() ? int32_t(take_datagram(received_, into).bytes) : int32_t(abi::K32_ERR_AGAIN);
}

void UdpExchange::wake() {
    is_congested_ = false;
    refresh();
}

} // namespace kube32::kubelet
