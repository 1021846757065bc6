// The infrared driver and flash work on a model of ESP-IDF. Sends a frame of argv[1] durations that ends
// after argv[2] ticks, and prints the tick at which flash work runs.
#include "platform/esp32s3/drivers.hpp"
#include "platform/esp32s3/storage.hpp"

#include <idf.h>

#include <cstdio>
#include <cstdlib>
#include <vector>

namespace {
rmt_tx_event_callbacks_t events;
void *events_context;
TickType_t now, frame_end;
} // namespace

void vTaskDelay(TickType_t ticks) {
    now += ticks;
    if (now >= frame_end) {
        events.on_trans_done(nullptr, nullptr, events_context);
    }
}
void *esp_cpu_get_sp() {
    return nullptr;
}
bool esp_ptr_external_ram(const void *) {
    return false;
}
esp_err_t rmt_new_tx_channel(const rmt_tx_channel_config_t *, rmt_channel_handle_t *) {
    return ESP_OK;
}
esp_err_t rmt_new_copy_encoder(const rmt_copy_encoder_config_t *, rmt_encoder_handle_t *) {
    return ESP_OK;
}
esp_err_t rmt_apply_carrier(rmt_channel_handle_t, const rmt_carrier_config_t *) {
    return ESP_OK;
}
esp_err_t rmt_tx_register_event_callbacks(rmt_channel_handle_t, const rmt_tx_event_callbacks_t *callbacks,
                                          void *context) {
    events = *callbacks;
    events_context = context;
    return ESP_OK;
}
esp_err_t rmt_enable(rmt_channel_handle_t) {
    return ESP_OK;
}
esp_err_t rmt_transmit(rmt_channel_handle_t, rmt_encoder_handle_t, const void *, size_t,
                       const rmt_transmit_config_t *) {
    return ESP_OK;
}

int main(int, char **arguments) {
    const std::vector<uint16_t> frame(std::strtoul(arguments[1], nullptr, 10), 560);
    frame_end = TickType_t(std::strtoul(arguments[2], nullptr, 10));
    kube32::hardware::InfraredSettings settings{};
    settings.pin = 4;
    kube32::hardware::Pulses &pulses = kube32::board::pulse_driver();
    if (pulses.open(settings, 1000000) != 0 || pulses.send(4, frame) != 0) {
        return 1;
    }
    kube32::board::in_storage([] { std::printf("%u\n", now); });
}
