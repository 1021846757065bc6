// Boots after each reset that the arguments name, and prints the transmit power that ESP-IDF would choose.
#include "platform/esp32s3/reset.hpp"

#include <idf.h>

#include <cstdio>
#include <string_view>

namespace {
esp_reset_reason_t reason;
const esp_app_desc_t image{};
} // namespace

extern "C" esp_reset_reason_t __wrap_esp_reset_reason();
extern "C" esp_reset_reason_t __real_esp_reset_reason() {
    return reason;
}
const esp_app_desc_t *esp_app_get_description() {
    return &image;
}

int main(int count, char **arguments) {
    for (int i = 1; i < count; i++) {
        const std::string_view name = arguments[i];
        if (name == "no-link" && !kube32::board::request_full_power()) {
            std::puts("stays");
            continue;
        }
        reason = name == "power" ? ESP_RST_POWERON : name == "brownout" ? ESP_RST_BROWNOUT : ESP_RST_SW;
        const bool is_crash = kube32::board::read_reset() == kube32::node::Reset::brownout;
        const bool is_low = __wrap_esp_reset_reason() == ESP_RST_BROWNOUT;
        std::printf("%s%s\n", is_low ? "low" : "full", is_crash ? " crash" : "");
    }
}
