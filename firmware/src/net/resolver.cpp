// Names that end in .local are tried by mDNS first.
#include "kube32/net/resolver.hpp"

#include "kube32/net/mdns.hpp"
#include "kube32/net/serial_link.hpp"
#include "kube32/platform/lookup.hpp"

#include <arpa/inet.h>
#include <sys/socket.h>

namespace kube32::net {

namespace {

constexpr uint32_t lookup_poll_ms = 5;

// Wi-Fi loses multicast frames, so a name that does not answer keeps its last address.
std::string last_mdns_host;
uint32_t last_mdns_address;

} // namespace

async::Task<std::optional<uint32_t>> resolve(async::Loop &loop, std::string host) {
    uint32_t numeric = 0;
    if (inet_pton(AF_INET, host.c_str(), &numeric) == 1) {
        co_return numeric;
    }
    if (SerialLink::current() != nullptr) { // it has no name server
        co_return std::nullopt;
    }
    if (host.ends_with(".local")) {
        const auto found = co_await mdns::look_up(loop, host);
        if (found) {
            last_mdns_host = host;
            last_mdns_address = *found;
        }
        if (host == last_mdns_host) {
            co_return last_mdns_address;
        }
    }
    const auto lookup = std::make_shared<platform::Lookup>();
    lookup->host = std::move(host);
    platform::start_lookup(lookup);
    while (!lookup->is_done) {
        co_await loop.sleep(lookup_poll_ms);
    }
    co_return lookup->address != 0 ? std::optional(lookup->address) : std::nullopt;
}

} // namespace kube32::net
