#include "kube32/platform/addresses.hpp"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>

namespace kube32::platform {

// Connecting a UDP socket only selects its route.
AddressKind kind_of_address(uint32_t address) {
    const int probe = socket(AF_INET, SOCK_DGRAM, 0);
    if (probe < 0) {
        return AddressKind::own; // it cannot be ruled out
    }
    sockaddr_in target{};
    target.sin_family = AF_INET;
    target.sin_port = htons(1);
    target.sin_addr.s_addr = address;
    sockaddr_in source{};
    socklen_t size = sizeof source;
    AddressKind kind = AddressKind::other;
    if (connect(probe, reinterpret_cast<sockaddr *>(&target), sizeof target) != 0) {
        kind = errno == EACCES ? AddressKind::broadcast : kind;
    } else if (getsockname(probe, reinterpret_cast<sockaddr *>(&source), &size) == 0) {
        kind = source.sin_addr.s_addr == address ? AddressKind::own : kind;
    }
    close(probe);
    return kind;
}

} // namespace kube32::platform
