// Multicast DNS (RFC 6762) for one IPv4 host name, such as "devkit.local". Addresses are in network byte
// order. Nothing here is authenticated, and name conflicts are not resolved.
#pragma once

#include "kube32/async/loop.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace kube32::net::mdns {

// Empty if the name is not valid.
std::string query(uint16_t id, std::string_view host);
// Empty unless the packet asks for `host`. A one-shot resolver gets a conventional DNS response.
std::string response(std::string_view packet, std::string_view host, uint32_t address, bool is_one_shot);
// The address of `host` in the response to query `id`.
std::optional<uint32_t> address_in(std::string_view packet, uint16_t id, std::string_view host);

// Whether a host at this address can be looked up: not on loopback, unless KUBE32_MDNS replaces the group.
bool is_reachable(std::string_view address);
// Announces the name and answers queries until the task is dropped.
async::Task<void> serve(async::Loop &loop, std::string host, std::string address);
async::Task<std::optional<uint32_t>> look_up(async::Loop &loop, std::string host);

} // namespace kube32::net::mdns
