// The time from the control plane, for a board that no time server answers.
#pragma once

#include "kube32/net/client.hpp"

#include <string_view>

namespace kube32::node {

// Seconds since 1970 of a header `Date`, "Sun, 20 Dec 2026 09:10:13 GMT"; 0 when it is none.
uint64_t read_date(std::string_view text);
uint64_t date_of(const net::Response &response);

// What an answer of this server says; 0 without one. Nobody trusts that time: certificates are not judged by
// it.
async::Task<uint64_t> ask_time(async::Loop &loop, net::Place place, bool is_plain);

} // namespace kube32::node
