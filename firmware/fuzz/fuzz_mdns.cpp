// Any bytes as an mDNS query or response. What the responder sends has its address, and triggers no response.
#include "kube32/net/mdns.hpp"

#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    namespace mdns = kube32::net::mdns;
    constexpr std::string_view host = "devkit.local";
    constexpr uint32_t address = 0x0501A8C0;
    const std::string_view packet(reinterpret_cast<const char *>(data), size);
    const uint16_t id = size < 2 ? 0 : uint16_t(data[0] << 8 | data[1]);
    mdns::address_in(packet, id, host);
    for (const bool is_one_shot : {false, true}) {
        const std::string sent = mdns::response(packet, host, address, is_one_shot);
        if (!sent.empty() && (mdns::address_in(sent, is_one_shot ? id : 0, host) != address ||
                              !mdns::response(sent, host, address, is_one_shot).empty())) {
            std::abort();
        }
    }
    return 0;
}
