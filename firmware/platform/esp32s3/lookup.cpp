// lwIP's DNS client, which runs on the TCP/IP task.
#include "kube32/platform/lookup.hpp"

#include <esp_netif.h>
#include <lwip/dns.h>

namespace kube32::platform {

namespace {

using SharedLookup = std::shared_ptr<Lookup>;

void finish_lookup(const char *, const ip_addr_t *address, void *argument) {
    const std::unique_ptr<SharedLookup> owner(static_cast<SharedLookup *>(argument));
    (*owner)->address = address != nullptr ? ip_2_ip4(address)->addr : 0;
    (*owner)->is_done = true;
}

esp_err_t begin_lookup(void *argument) {
    ip_addr_t address{};
    const char *host = (*static_cast<SharedLookup *>(argument))->host.c_str();
    const err_t code =
        dns_gethostbyname_addrtype(host, &address, finish_lookup, argument, LWIP_DNS_ADDRTYPE_IPV4);
    if (code != ERR_INPROGRESS) {
        finish_lookup(host, code == ERR_OK ? &address : nullptr, argument);
    }
    return ESP_OK;
}

} // namespace

void start_lookup(const std::shared_ptr<Lookup> &lookup) {
    esp_netif_tcpip_exec(begin_lookup, new SharedLookup(lookup));
}

} // namespace kube32::platform
