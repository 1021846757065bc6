// TCP/IP, the board's address, and the time.
#include "network.hpp"

#include "poll.hpp"

#include "kube32/platform/files.hpp"

#include <esp_event.h>
#include <esp_netif.h>
#include <esp_netif_sntp.h>

#include <atomic>

namespace kube32::board {

namespace {

std::atomic<esp_netif_t *> used;

// SNTP backs off for 15 s and more after a failed request, so it starts over with each new address.
void request_time(void *, esp_event_base_t, int32_t event, void *) {
    if (event == IP_EVENT_STA_GOT_IP || event == IP_EVENT_ETH_GOT_IP) {
        esp_netif_sntp_start();
    }
}

} // namespace

void start_tcp_ip() {
    if (esp_netif_init() != ESP_OK || esp_event_loop_create_default() != ESP_OK) {
        platform::print_error("cannot start TCP/IP: out of memory\n");
    }
}

void use(esp_netif_t *interface) {
    used = interface;
    esp_sntp_config_t time = ESP_NETIF_SNTP_DEFAULT_CONFIG("pool.ntp.org");
    time.wait_for_sync = false;
    time.start = false;
    time.sync_cb = [](timeval *) { interrupt_loop(interrupts::clock); };
    esp_netif_sntp_init(&time);
    esp_event_handler_register(IP_EVENT, ESP_EVENT_ANY_ID, request_time, nullptr);
}

std::string own_address() {
    esp_netif_ip_info_t info{};
    if (used == nullptr || !esp_netif_is_netif_up(used) || esp_netif_get_ip_info(used, &info) != ESP_OK ||
        info.ip.addr == 0) {
        return {};
    }
    char text[16] = "";
    return esp_ip4addr_ntoa(&info.ip, text, sizeof text);
}

} // namespace kube32::board
