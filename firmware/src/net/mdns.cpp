// The sockets of the mDNS responder and of one-shot queries.
#include "kube32/net/mdns.hpp"

#include "kube32/net/stream.hpp"
#include "kube32/platform/system.hpp"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <cstdlib>
#include <cstring>

namespace kube32::net::mdns {

namespace {

constexpr const char *group_variable = "KUBE32_MDNS"; // ADDRESS:PORT
constexpr int query_attempts = 3;
constexpr uint32_t query_timeout_ms = 500;
constexpr uint32_t multicast_gap_ms = 1000; // RFC 6762, section 6
constexpr uint32_t rejoin_ms = 60000;       // a restart of the network driver drops the group membership

using Datagram = std::array<char, 512>; // longer ones are cut; their questions come first

sockaddr_in group_address() {
    const char *chosen = std::getenv(group_variable);
    const char *text = chosen != nullptr ? chosen : "224.0.0.251:5353";
    sockaddr_in address{};
    address.sin_family = AF_INET;
    if (const char *colon = std::strchr(text, ':')) {
        inet_pton(AF_INET, std::string(text, colon).c_str(), &address.sin_addr);
        address.sin_port = htons(uint16_t(std::atoi(colon + 1)));
    }
    return address;
}

void send_datagram(const Socket &udp, std::string_view packet, const sockaddr_in &to) {
    sendto(udp.number(), packet.data(), packet.size(), MSG_DONTWAIT, reinterpret_cast<const sockaddr *>(&to),
           sizeof to);
}

std::string_view receive_datagram(const Socket &udp, Datagram &into, sockaddr_in &from) {
    socklen_t size = sizeof from;
    const ssize_t got = recvfrom(udp.number(), into.data(), into.size(), MSG_DONTWAIT,
                                 reinterpret_cast<sockaddr *>(&from), &size);
    return {into.data(), got > 0 ? size_t(got) : 0};
}

Socket join_group(sockaddr_in group, in_addr own) {
    Socket udp(socket(AF_INET, SOCK_DGRAM, 0));
    const int yes = 1;
    setsockopt(udp.number(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    if (IN_MULTICAST(ntohl(group.sin_addr.s_addr))) {
        const ip_mreq membership{group.sin_addr, own};
        const uint8_t hops = 255;
        setsockopt(udp.number(), IPPROTO_IP, IP_ADD_MEMBERSHIP, &membership, sizeof membership);
        setsockopt(udp.number(), IPPROTO_IP, IP_MULTICAST_IF, &own, sizeof own);
        setsockopt(udp.number(), IPPROTO_IP, IP_MULTICAST_TTL, &hops, sizeof hops);
        group.sin_addr = {};
    }
    return bind(udp.number(), reinterpret_cast<sockaddr *>(&group), sizeof group) == 0 ? std::move(udp)
                                                                                       : Socket();
}

async::Task<void> answer_queries(async::Loop &loop, std::string_view host, in_addr own, bool announces) {
    const sockaddr_in group = group_address();
    const Socket udp = join_group(group, own);
    if (!udp) {
        co_await loop.sleep(multicast_gap_ms);
        co_return;
    }
    if (announces) { // replaces a former address in caches
        send_datagram(udp, response(query(0, host), host, own.s_addr, false), group);
    }
    Datagram buffer;
    for (uint64_t quiet_until_ms = 0;;) {
        co_await loop.readable(udp.number());
        sockaddr_in from{};
        const std::string_view packet = receive_datagram(udp, buffer, from);
        const bool is_one_shot = from.sin_port != group.sin_port;
        const std::string answer = response(packet, host, own.s_addr, is_one_shot);
        if (!answer.empty() && is_one_shot) {
            send_datagram(udp, answer, from);
        } else if (!answer.empty() && loop.now_ms() >= quiet_until_ms) {
            quiet_until_ms = loop.now_ms() + multicast_gap_ms;
            send_datagram(udp, answer, group);
        }
    }
}

async::Task<uint32_t> await_address(async::Loop &loop, const Socket &udp, uint16_t id,
                                    std::string_view host) {
    Datagram buffer;
    while (true) {
        co_await loop.readable(udp.number());
        sockaddr_in from{};
        if (const auto address = address_in(receive_datagram(udp, buffer, from), id, host)) {
            co_return *address;
        }
    }
}

} // namespace

bool is_reachable(std::string_view address) {
    return !address.starts_with("127.") || std::getenv(group_variable) != nullptr;
}

async::Task<void> serve(async::Loop &loop, std::string host, std::string address) {
    in_addr own{};
    inet_pton(AF_INET, address.c_str(), &own);
    for (bool is_first = true;; is_first = false) {
        co_await async::within(loop, rejoin_ms, answer_queries(loop, host, own, is_first));
    }
}

async::Task<std::optional<uint32_t>> look_up(async::Loop &loop, std::string host) {
    uint16_t id = 0;
    platform::random({reinterpret_cast<uint8_t *>(&id), sizeof id});
    const std::string packet = query(id, host);
    const Socket udp(socket(AF_INET, SOCK_DGRAM, 0));
    std::optional<uint32_t> found;
    for (int attempt = 0; udp && !packet.empty() && !found && attempt < query_attempts; attempt++) {
        send_datagram(udp, packet, group_address());
        found = co_await async::within(loop, query_timeout_ms, await_address(loop, udp, id, host));
    }
    co_return found;
}

} // namespace kube32::net::mdns
