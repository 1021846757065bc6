// The chip's reset reasons, SNTP start and memmove, with stand-ins for the ESP-IDF functions that they call.
#include "platform/esp32s3/idf/idf.h"
#include "platform/esp32s3/network.hpp"
#include "platform/esp32s3/poll.hpp"
#include "platform/esp32s3/reset.hpp"

#include <doctest/doctest.h>

#include <array>
#include <cstring>
#include <numeric>

using namespace kube32;

namespace {

esp_reset_reason_t reset_reason;
esp_app_desc_t description;
esp_event_handler_t ip_handler;
int time_requests;
esp_sntp_config_t time_settings;
int clock_interrupts;
size_t bytes_moved_singly;

node::Reset boot(uint8_t image, esp_reset_reason_t reason) {
    description.app_elf_sha256[0] = image;
    reset_reason = reason;
    return board::read_reset();
}

} // namespace

bool board::interrupt_loop(interrupts::Cause cause) {
    clock_interrupts += cause == interrupts::clock;
    return false;
}

extern "C" {

esp_reset_reason_t esp_reset_reason() {
    return reset_reason;
}
const esp_app_desc_t *esp_app_get_description() {
    return &description;
}

esp_event_base_t const IP_EVENT = "IP_EVENT";
esp_err_t esp_event_handler_register(esp_event_base_t base, int32_t event, esp_event_handler_t handler,
                                     void *) {
    CHECK((base == IP_EVENT && event == ESP_EVENT_ANY_ID));
    ip_handler = handler;
    return ESP_OK;
}
esp_err_t esp_netif_sntp_start() {
    time_requests++;
    return ESP_OK;
}
esp_err_t esp_netif_sntp_init(const esp_sntp_config_t *config) {
    time_settings = *config;
    return config->start ? esp_netif_sntp_start() : ESP_OK;
}
esp_err_t esp_netif_init() {
    return ESP_OK;
}
esp_err_t esp_event_loop_create_default() {
    return ESP_OK;
}
bool esp_netif_is_netif_up(esp_netif_t *) {
    return false;
}
esp_err_t esp_netif_get_ip_info(esp_netif_t *, esp_netif_ip_info_t *) {
    return ESP_FAIL;
}
char *esp_ip4addr_ntoa(const esp_ip4_addr_t *, char *into, int) {
    return into;
}

void *__wrap_memmove(void *to, const void *from, size_t size);
void *__real_memmove(void *to, const void *from, size_t size) {
    bytes_moved_singly += size;
    return std::memmove(to, from, size);
}
}

TEST_CASE("the watchdog reset that ends a flash is not a crash, and later ones are") {
    CHECK(node::name_of(boot(1, ESP_RST_WDT)) == "flash");
    CHECK(node::is_crash(boot(1, ESP_RST_WDT)));
    CHECK(!node::is_crash(boot(2, ESP_RST_WDT)));
    // The first boot after a rollback keeps the cause that the other image left.
    CHECK(boot(1, ESP_RST_TASK_WDT) == node::Reset::watchdog);
    CHECK(boot(2, ESP_RST_PANIC) == node::Reset::panic);
}

TEST_CASE("the time is requested when an address arrives, and not before") {
    board::use(nullptr);
    CHECK(time_requests == 0);
    for (const ip_event_t event : {IP_EVENT_STA_GOT_IP, IP_EVENT_STA_LOST_IP, IP_EVENT_ETH_GOT_IP}) {
        if (ip_handler != nullptr) {
            ip_handler(nullptr, IP_EVENT, event, nullptr);
        }
    }
    CHECK(time_requests == 2);
    time_settings.sync_cb(nullptr);
    CHECK(clock_interrupts == 1); // idle pods learn that the clock is set
}

TEST_CASE("memmove is right for every overlap, and uses the byte loop only for close ranges") {
    constexpr size_t most = 70;
    for (size_t size = 0; size <= most; size++) {
        for (size_t to = 0; to <= 2 * most; to++) {
            std::array<uint8_t, 3 * most> got, expected;
            std::iota(got.begin(), got.end(), 0);
            expected = got;
            std::memmove(expected.data() + to, expected.data() + most, size);
            bytes_moved_singly = 0;
            CHECK(__wrap_memmove(got.data() + to, got.data() + most, size) == got.data() + to);
            CHECK(got == expected);
            const size_t distance = to > most ? to - most : most - to;
            CHECK((bytes_moved_singly == 0 || distance < std::min<size_t>(size, 16)));
        }
    }
}
