// I2S. On the ESP32-S3 the default mono configuration sends each sample in both slots.
#include "drivers.hpp"

#include <driver/i2s_std.h>

namespace kube32::board {

namespace {

class AudioDriver final : public hardware::SampleOut {
  public:
    int32_t open(const hardware::Layout::Speaker &wiring, uint32_t rate) override {
        i2s_chan_config_t channel{};
        channel.id = I2S_NUM_AUTO;
        channel.role = I2S_ROLE_MASTER;
        channel.dma_desc_num = buffers;
        channel.dma_frame_num = buffer_samples;
        channel.auto_clear_after_cb = true; // else the last buffers repeat
        i2s_std_config_t config{};
        config.clk_cfg = I2S_STD_CLK_DEFAULT_CONFIG(rate);
        config.slot_cfg = I2S_STD_PHILIPS_SLOT_DEFAULT_CONFIG(I2S_DATA_BIT_WIDTH_16BIT, I2S_SLOT_MODE_MONO);
        config.gpio_cfg.mclk = config.gpio_cfg.din = GPIO_NUM_NC;
        config.gpio_cfg.bclk = gpio_num_t(wiring.bclk);
        config.gpio_cfg.ws = gpio_num_t(wiring.ws);
        config.gpio_cfg.dout = gpio_num_t(wiring.data);
        esp_err_t error = i2s_new_channel(&channel, &channel_, nullptr);
        error = error != ESP_OK ? error : i2s_channel_init_std_mode(channel_, &config);
        error = error != ESP_OK ? error : i2s_channel_enable(channel_);
        if (error != ESP_OK && channel_ != nullptr) {
            i2s_del_channel(std::exchange(channel_, nullptr));
        }
        return abi_error(error);
    }

    void close() override {
        if (channel_ != nullptr) {
            i2s_channel_disable(channel_);
            i2s_del_channel(std::exchange(channel_, nullptr));
        }
    }

    int32_t write(std::span<const int16_t> samples) override {
        size_t bytes = 0;
        const esp_err_t error = i2s_channel_write(channel_, samples.data(), samples.size_bytes(), &bytes, 0);
        return error == ESP_OK || error == ESP_ERR_TIMEOUT ? int32_t(bytes / 2) : abi_error(error);
    }

  private:
    i2s_chan_handle_t channel_ = nullptr;
};

} // namespace

hardware::SampleOut &audio_driver() {
    static AudioDriver driver;
    return driver;
}

} // namespace kube32::board
