// SPI for pods: on a controller that neither the display nor the card has, or else by toggling the pins.
//
// It polls the FIFO instead of using ESP-IDF's master driver. That needs no DMA memory, no interrupt and no
// heap, and lets the controller change its pins between turns.
#include "drivers.hpp"

#include "kube32/hardware/signal_seam.hpp"

#include <esp_cpu.h>
#include <esp_private/periph_ctrl.h>
#include <esp_rom_gpio.h>
#include <esp_rom_sys.h>
#include <hal/gpio_ll.h>
#include <hal/spi_ll.h>
#include <soc/gpio_sig_map.h>

namespace kube32::board {

namespace {

using hardware::SpiBus;

constexpr uint32_t spi_source_hz = 80000000, spi_counter_steps = 64;
constexpr uint32_t slowest_controller_hz = spi_source_hz / (16 * spi_counter_steps);
constexpr uint32_t fastest_toggled_hz = 2000000;

// Each half period lasts at least its time from the write that began it, also after an interrupt.
void toggle_spi(const SpiBus &bus, MutableBytes data) {
    const uint32_t half_cycles =
        esp_rom_get_cpu_ticks_per_us() * 500000 / std::min(bus.hz, fastest_toggled_hz);
    const auto wait = [half_cycles] {
        const uint32_t began = esp_cpu_get_cycle_count();
        while (esp_cpu_get_cycle_count() - began < half_cycles) {
        }
    };
    const bool idle = (bus.mode & abi::K32_SPI_CPOL) != 0;
    const bool before_sample = idle != ((bus.mode & abi::K32_SPI_CPHA) != 0);
    for (uint8_t &byte : data) {
        uint32_t received = 0;
        for (uint32_t i = 0; i < 8; i++) {
            const uint32_t shift = (bus.mode & abi::K32_SPI_LSB_FIRST) != 0 ? i : 7 - i;
            gpio_ll_set_level(&GPIO, uint8_t(bus.sck), before_sample);
            if (bus.mosi >= 0) {
                gpio_ll_set_level(&GPIO, uint8_t(bus.mosi), byte >> shift & 1);
            }
            wait();
            if (bus.miso >= 0) {
                received |= uint32_t(gpio_ll_get_level(&GPIO, uint8_t(bus.miso))) << shift;
            }
            gpio_ll_set_level(&GPIO, uint8_t(bus.sck), !before_sample);
            wait();
        }
        byte = uint8_t(received);
    }
    gpio_ll_set_level(&GPIO, uint8_t(bus.sck), idle);
}

class SpiDriver final : public hardware::SpiPort {
  public:
    uint8_t controller = 0; // 2, 3, or 0 for none

    uint32_t begin(const SpiBus &bus) override {
        if (toggles(bus)) {
            return std::min(bus.hz, fastest_toggled_hz);
        }
        if (bus.hz != hz_ || bus.mode != mode_) {
            configure(bus);
        }
        const bool is_second = controller == 2;
        route(bus, is_second ? FSPICLK_OUT_IDX : SPI3_CLK_OUT_IDX,
              is_second ? FSPID_OUT_IDX : SPI3_D_OUT_IDX);
        if (bus.miso >= 0) {
            esp_rom_gpio_connect_in_signal(uint8_t(bus.miso), is_second ? FSPIQ_IN_IDX : SPI3_Q_IN_IDX,
                                           false);
        }
        return bus.hz;
    }

    void exchange(const SpiBus &bus, Chunk &chunk, size_t bytes, bool reads) override {
        if (toggles(bus)) {
            toggle_spi(bus, {reinterpret_cast<uint8_t *>(chunk.data()), bytes});
            return;
        }
        spi_dev_t *spi = registers();
        for (size_t i = 0; 4 * i < bytes; i++) {
            spi->data_buf[i] = chunk[i];
        }
        shift(bytes);
        for (size_t i = 0; reads && 4 * i < bytes; i++) {
            chunk[i] = spi->data_buf[i];
        }
    }

    void end(const SpiBus &bus) override { route(bus, SIG_GPIO_OUT_IDX, SIG_GPIO_OUT_IDX); }

  private:
    bool toggles(const SpiBus &bus) const { return controller == 0 || bus.hz < slowest_controller_hz; }
    spi_dev_t *registers() const { return controller == 2 ? &GPSPI2 : &GPSPI3; }

    static void route(const SpiBus &bus, uint32_t clock, uint32_t data) {
        esp_rom_gpio_connect_out_signal(uint8_t(bus.sck), clock, false, false);
        if (bus.mosi >= 0) {
            esp_rom_gpio_connect_out_signal(uint8_t(bus.mosi), data, false, false);
        }
    }

    void shift(size_t bytes) const {
        spi_dev_t *spi = registers();
        spi_ll_clear_int_stat(spi);
        spi_ll_set_mosi_bitlen(spi, 8 * bytes);
        spi_ll_apply_config(spi);
        spi_ll_user_start(spi);
        while (!spi_ll_usr_is_done(spi)) {
        }
    }

    void configure(const SpiBus &bus) {
        spi_dev_t *spi = registers();
        if (hz_ == 0) {
            const spi_host_device_t host = controller == 2 ? SPI2_HOST : SPI3_HOST;
            PERIPH_RCC_ATOMIC() {
                spi_ll_enable_bus_clock(host, true);
                spi_ll_reset_register(host);
                spi_ll_enable_clock(host, true);
            }
            spi_ll_master_init(spi);
            spi_ll_set_half_duplex(spi, false);
            spi_ll_enable_mosi(spi, 1);
            spi_ll_enable_miso(spi, 1);
        }
        // ESP-IDF takes the nearest rate, which may be too fast for the part. So it gets one that it can
        // meet.
        const uint32_t divider = (spi_source_hz + bus.hz - 1) / bus.hz;
        const uint32_t prescaler = (divider + spi_counter_steps - 1) / spi_counter_steps;
        const uint32_t steps = (divider + prescaler - 1) / prescaler;
        constexpr int half_duty = 128;
        spi_ll_master_set_clock(spi, spi_source_hz, int(spi_source_hz / (prescaler * steps)), half_duty);
        spi_ll_master_set_mode(spi, bus.mode & (abi::K32_SPI_CPOL | abi::K32_SPI_CPHA));
        spi_ll_set_tx_lsbfirst(spi, (bus.mode & abi::K32_SPI_LSB_FIRST) != 0);
        spi_ll_set_rx_lsbfirst(spi, (bus.mode & abi::K32_SPI_LSB_FIRST) != 0);
        shift(1); // on no pin, so that the clock is at its idle level before a selected part sees it
        hz_ = bus.hz;
        mode_ = bus.mode;
    }

    uint8_t mode_ = 0;
    uint32_t hz_ = 0;
};

} // namespace

hardware::SpiPort &spi_driver(const hardware::Layout &layout) {
    static SpiDriver driver;
    for (const int8_t controller : {int8_t(3), int8_t(2)}) {
        if (layout.display.spi != controller && layout.sd.spi != controller) {
            driver.controller = uint8_t(controller);
        }
    }
    return driver;
}

} // namespace kube32::board
