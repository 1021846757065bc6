// A board has one network interface, which is never freed.
#include "kube32/platform/addresses.hpp"

#include <lwip/netif.h>

namespace kube32::platform {

AddressKind kind_of_address(uint32_t address) {
    const netif *interface = netif_default;
    if (interface == nullptr) {
        return AddressKind::other;
    }
    if (netif_ip4_addr(interface)->addr == address) {
        return AddressKind::own;
    }
    return ip4_addr_isbroadcast_u32(address, interface) != 0 ? AddressKind::broadcast : AddressKind::other;
}

} // namespace kube32::platform
