// What this machine knows about an IPv4 address.
#pragma once

#include <cstdint>

namespace kube32::platform {

enum class AddressKind : uint8_t { other, own, broadcast };

// The address is in network byte order. Nothing is sent to it.
AddressKind kind_of_address(uint32_t address);

} // namespace kube32::platform
