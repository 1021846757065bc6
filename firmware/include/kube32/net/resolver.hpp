// Host name lookup that does not block the loop.
#pragma once

#include "kube32/async/loop.hpp"

#include <optional>
#include <string>

namespace kube32::net {

// The IPv4 address of a name or a numeric host, in network byte order.
async::Task<std::optional<uint32_t>> resolve(async::Loop &loop, std::string host);

} // namespace kube32::net
