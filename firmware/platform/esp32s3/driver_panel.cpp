// A display controller on SPI, through esp_lcd's panel IO.
#include "drivers.hpp"

#include <driver/spi_master.h>
#include <esp_heap_caps.h>
#include <esp_lcd_panel_io.h>

#include <algorithm>
#include <atomic>

namespace kube32::board {

namespace {

constexpr unsigned panel_hz = 40000000;

class PanelDriver final : public hardware::PanelBus {
  public:
    MutableBytes open(const hardware::Layout::Display &wiring, size_t band_bytes) override {
        const spi_host_device_t host = wiring.spi == 2 ? SPI2_HOST : SPI3_HOST;
        spi_bus_config_t bus{};
        bus.mosi_io_num = wiring.mosi;
        bus.sclk_io_num = wiring.sclk;
        bus.miso_io_num = bus.quadwp_io_num = bus.quadhd_io_num = -1;
        bus.data4_io_num = bus.data5_io_num = bus.data6_io_num = bus.data7_io_num = -1;
        bus.max_transfer_sz = int(band_bytes);
        esp_lcd_panel_io_spi_config_t config{};
        config.cs_gpio_num = wiring.cs;
        config.dc_gpio_num = wiring.dc;
        config.pclk_hz = panel_hz;
        config.trans_queue_depth = 1;
        config.on_color_trans_done = on_sent;
        config.user_ctx = this;
        config.lcd_cmd_bits = config.lcd_param_bits = 8;
        if (spi_bus_initialize(host, &bus, SPI_DMA_CH_AUTO) == ESP_OK &&
            esp_lcd_new_panel_io_spi(host, &config, &io_) == ESP_OK) {
            band_ =
                static_cast<uint8_t *>(heap_caps_malloc(band_bytes, MALLOC_CAP_DMA | MALLOC_CAP_INTERNAL));
        }
        return {band_, band_ == nullptr ? 0 : band_bytes};
    }

    int32_t command(uint8_t code, Bytes parameters) override {
        if (parameters.size() > parameters_.size()) {
            return abi::K32_ERR_INVAL;
        }
        std::copy(parameters.begin(), parameters.end(), parameters_.begin());
        return abi_error(esp_lcd_panel_io_tx_param(io_, code, parameters_.data(), parameters.size()));
    }

    int32_t send_band(uint8_t code, size_t bytes) override {
        is_sending_ = true;
        const esp_err_t error = esp_lcd_panel_io_tx_color(io_, code, band_, bytes);
        if (error != ESP_OK) {
            is_sending_ = false;
        }
        return abi_error(error);
    }

    bool is_sending() override { return is_sending_; }

  private:
    static bool on_sent(esp_lcd_panel_io_handle_t, esp_lcd_panel_io_event_data_t *, void *driver) {
        static_cast<PanelDriver *>(driver)->is_sending_ = false;
        return false;
    }

    esp_lcd_panel_io_handle_t io_ = nullptr;
    uint8_t *band_ = nullptr;
    alignas(
        4) std::array<uint8_t, 16> parameters_{}; // for data in flash, the SPI driver would allocate a copy
    std::atomic<bool> is_sending_{false};
};

} // namespace

hardware::PanelBus &panel_driver() {
    static PanelDriver driver;
    return driver;
}

} // namespace kube32::board
