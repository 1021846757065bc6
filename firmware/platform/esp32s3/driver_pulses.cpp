// RMT. Two of the seam's pulses are one rmt_symbol_word_t.
#include "drivers.hpp"
#include "storage.hpp"

#include "kube32/base/array.hpp"

#include <driver/rmt_tx.h>
#include <soc/soc_caps.h>

#include <algorithm>
#include <atomic>

namespace kube32::board {

namespace {

struct Channel {
    int32_t pin = -1;
    rmt_channel_handle_t handle = nullptr;
    rmt_encoder_handle_t encoder = nullptr;
    Array<uint16_t> frame; // the interrupt reads it until the end
    std::atomic<bool> is_sending{false};
    std::atomic<bool> is_long{false}; // the frame and its end mark do not fit into the channel's memory
};

// Polling rmt_tx_wait_all_done would log an error each time.
bool on_sent(rmt_channel_handle_t, const rmt_tx_done_event_data_t *, void *channel) {
    static_cast<Channel *>(channel)->is_sending = false;
    return false;
}

class PulseDriver final : public hardware::Pulses {
  public:
    int32_t open(const hardware::InfraredSettings &settings, uint32_t ticks_per_second) override {
        Channel *channel = find(-1);
        if (channel == nullptr) {
            return abi::K32_ERR_BUSY;
        }
        rmt_tx_channel_config_t config{};
        config.gpio_num = gpio_num_t(settings.pin);
        config.clk_src = RMT_CLK_SRC_DEFAULT;
        config.resolution_hz = ticks_per_second;
        config.mem_block_symbols = SOC_RMT_MEM_WORDS_PER_CHANNEL;
        config.trans_queue_depth = 2;
        rmt_carrier_config_t carrier{};
        carrier.frequency_hz = settings.carrier; // 0 turns it off
        carrier.duty_cycle = float(settings.duty) / 100;
        const rmt_copy_encoder_config_t copying{};
        const rmt_tx_event_callbacks_t callbacks{on_sent};
        channel->pin = settings.pin;
        esp_err_t error = rmt_new_tx_channel(&config, &channel->handle);
        error = error != ESP_OK ? error : rmt_new_copy_encoder(&copying, &channel->encoder);
        error = error != ESP_OK ? error : rmt_apply_carrier(channel->handle, &carrier);
        error =
            error != ESP_OK ? error : rmt_tx_register_event_callbacks(channel->handle, &callbacks, channel);
        error = error != ESP_OK ? error : rmt_enable(channel->handle);
        if (error != ESP_OK) {
            close(uint32_t(settings.pin));
        }
        return abi_error(error);
    }

    void close(uint32_t pin) override {
        Channel *channel = find(int32_t(pin));
        if (channel == nullptr) {
            return;
        }
        if (channel->handle != nullptr) {
            rmt_disable(channel->handle);
            rmt_del_channel(std::exchange(channel->handle, nullptr));
        }
        if (channel->encoder != nullptr) {
            rmt_del_encoder(std::exchange(channel->encoder, nullptr));
        }
        channel->frame = {};
        channel->is_sending = false;
        channel->pin = -1;
    }

    int32_t send(uint32_t pin, std::span<const uint16_t> pulses) override {
        Channel *channel = find(int32_t(pin));
        if (channel == nullptr) {
            return abi::K32_ERR_IO;
        }
        channel->frame.clear();
        if (!channel->frame.append(pulses.data(), pulses.size())) {
            return abi::K32_ERR_NOMEM;
        }
        rmt_transmit_config_t config{};
        config.flags.queue_nonblocking = true;
        channel->is_long = pulses.size() / 2 >= SOC_RMT_MEM_WORDS_PER_CHANNEL;
        channel->is_sending = true;
        const esp_err_t error = rmt_transmit(channel->handle, channel->encoder, channel->frame.data(),
                                             pulses.size_bytes(), &config);
        if (error != ESP_OK) {
            channel->is_sending = false;
        }
        return abi_error(error);
    }

    bool is_sending(uint32_t pin) override {
        const Channel *channel = find(int32_t(pin));
        return channel != nullptr && channel->is_sending;
    }

    // Without the interrupt that refills it, a channel would repeat what it has already sent.
    bool needs_interrupt() const {
        return std::any_of(channels_.begin(), channels_.end(),
                           [](const Channel &channel) { return channel.is_sending && channel.is_long; });
    }

  private:
    Channel *find(int32_t pin) {
        for (Channel &channel : channels_) {
            if (channel.pin == pin) {
                return &channel;
            }
        }
        return nullptr;
    }

    std::array<Channel, hardware::infrared_outputs + 1> channels_;
};

} // namespace

hardware::Pulses &pulse_driver() {
    static PulseDriver driver;
    postpone_storage_while([] { return driver.needs_interrupt(); });
    return driver;
}

} // namespace kube32::board
