// LED strips on the last RMT transmitter, the only one with DMA. The GPIO matrix lends it to a pin for a
// frame.
#include "drivers.hpp"

#include "kube32/hardware/signal_seam.hpp"

#include <driver/rmt_tx.h>
#include <esp_private/cache_utils.h>
#include <esp_private/esp_gpio_reserve.h>
#include <esp_rom_gpio.h>
#include <soc/gpio_sig_map.h>

#include <utility>

namespace kube32::board {

namespace {

using hardware::StripFrame;

constexpr int strip_timeout_ms = 500;

size_t encode_strip(const void *data, size_t, size_t written, size_t most, rmt_symbol_word_t *into,
                    bool *is_done, void *) {
    const auto &frame = *static_cast<const StripFrame *>(data);
    const size_t count = frame.encode(written, most, &into->val);
    *is_done = written + count == frame.symbols();
    return count;
}

class StripDriver final : public hardware::StripOut {
  public:
    // The node's task calls this, so the interrupts are on its core and not on that of Wi-Fi.
    int32_t open(uint32_t pin) override {
        rmt_tx_channel_config_t config{};
        config.gpio_num = gpio_num_t(pin);
        config.clk_src = RMT_CLK_SRC_DEFAULT;
        config.resolution_hz = 1000000000 / StripFrame::tick_ns;
        config.mem_block_symbols = buffer_symbols;
        config.trans_queue_depth = 1;
        config.flags.with_dma = true;
        const rmt_simple_encoder_config_t encoding{encode_strip, nullptr, 1};
        esp_err_t error = rmt_new_simple_encoder(&encoding, &encoder_);
        error = error != ESP_OK ? error : rmt_new_tx_channel(&config, &channel_);
        error = error != ESP_OK ? error : rmt_enable(channel_);
        if (error != ESP_OK) {
            close();
        }
        esp_rom_gpio_connect_out_signal(pin, SIG_GPIO_OUT_IDX, false, false);
        esp_gpio_revoke(hardware::bit(pin));
        return error == ESP_ERR_NOT_FOUND ? int32_t(abi::K32_ERR_BUSY) : abi_error(error);
    }

    void close() override {
        if (channel_ != nullptr) {
            rmt_disable(channel_);
            rmt_del_channel(std::exchange(channel_, nullptr));
        }
        if (encoder_ != nullptr) {
            rmt_del_encoder(std::exchange(encoder_, nullptr));
        }
    }

    // A flash operation would stop the interrupt that refills the buffer, and the strip would latch half a
    // frame. Every such operation takes this lock first, also those of Wi-Fi and lwIP.
    int32_t send(uint32_t pin, const StripFrame &frame) override {
        rmt_transmit_config_t config{};
        config.flags.queue_nonblocking = true;
        spi_flash_op_lock();
        esp_rom_gpio_connect_out_signal(pin, RMT_SIG_OUT3_IDX, false, false);
        esp_err_t error = rmt_transmit(channel_, encoder_, &frame, sizeof frame, &config);
        error = error != ESP_OK ? error : rmt_tx_wait_all_done(channel_, strip_timeout_ms);
        if (error != ESP_OK) { // the interrupt must not read the frame later
            rmt_disable(channel_);
            rmt_enable(channel_);
        }
        esp_rom_gpio_connect_out_signal(pin, SIG_GPIO_OUT_IDX, false, false);
        spi_flash_op_unlock();
        return abi_error(error);
    }

  private:
    rmt_channel_handle_t channel_ = nullptr;
    rmt_encoder_handle_t encoder_ = nullptr;
};

} // namespace

hardware::StripOut &strip_driver() {
    static StripDriver driver;
    return driver;
}

} // namespace kube32::board
