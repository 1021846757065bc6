// A microSD card on SPI, mounted at /sd by ESP-IDF's FAT driver.
#include "card_renames.hpp"
#include "drivers.hpp"

#include "kube32/base/words.hpp"
#include "kube32/generated/messages_card.hpp"
#include "kube32/hardware/card.hpp"
#include "kube32/platform/files.hpp"

#include <driver/gpio.h>
#include <driver/sdspi_host.h>
#include <driver/spi_master.h>
#include <esp_log.h>
#include <esp_vfs_fat.h>
#include <freertos/FreeRTOS.h>
#include <freertos/task.h>
#include <sdmmc_cmd.h>

#include <utility>

namespace kube32::board {

namespace {

class CardDriver final : public hardware::CardSlot {
  public:
    explicit CardDriver(const hardware::Layout &layout)
        : host_(layout.sd.spi == 2 ? SPI2_HOST : SPI3_HOST), select_(layout.sd.cs) {
        spi_bus_config_t bus{};
        bus.mosi_io_num = layout.sd.mosi;
        bus.miso_io_num = layout.sd.miso;
        bus.sclk_io_num = layout.sd.sclk;
        bus.quadwp_io_num = bus.quadhd_io_num = -1;
        bus.data4_io_num = bus.data5_io_num = bus.data6_io_num = bus.data7_io_num = -1;
        has_bus_ = spi_bus_initialize(host_, &bus, SPI_DMA_CH_AUTO) == ESP_OK;
        // ESP-IDF leaves MISO floating, and zeros from an empty slot are the status of a healthy card.
        gpio_pullup_en(gpio_num_t(layout.sd.miso));
        // An empty slot is probed every few seconds, which these would log as errors.
        for (const char *tag :
             {"vfs_fat_sdmmc", "sdmmc_common", "sdmmc_sd", "sdmmc_io", "sdspi_transaction"}) {
            esp_log_level_set(tag, ESP_LOG_NONE);
        }
    }

    const char *root() const override { return card_renames::root; }

    State mount() override {
        const State state = mount_volume();
        if (state != State::mounted || !card_renames::repair(*volume_, card_)) {
            return state;
        }
        unmount();
        return mount_volume();
    }

    void unmount() override { esp_vfs_fat_sdcard_unmount(root(), card_); }
    bool responds() override { return sdmmc_get_status(card_) == ESP_OK; }
    bool measure(wasm::VolumeSpace &into) const override {
        return esp_vfs_fat_info(root(), &into.total, &into.free) == ESP_OK;
    }

    // FAT32 stores the count, but a card may lack it. The table of an older FAT is short.
    bool knows_space() const override {
        return volume_->fs_type != FS_FAT32 || volume_->free_clst < volume_->n_fatent - 1;
    }

    int rename(const char *from, const char *to) override {
        card_renames::record(*volume_, from, to);
        return CardSlot::rename(from, to);
    }

  private:
    State mount_volume() {
        sdmmc_host_t host = SDSPI_HOST_DEFAULT();
        host.slot = host_;
        sdspi_device_config_t device = SDSPI_DEVICE_CONFIG_DEFAULT();
        device.host_id = host_;
        device.gpio_cs = gpio_num_t(select_);
        esp_vfs_fat_mount_config_t options{};
        options.max_files = 2; // the current job's, and the journal
        const esp_err_t error =
            has_bus_ ? esp_vfs_fat_sdspi_mount(root(), &host, &device, &options, &card_) : ESP_ERR_NOT_FOUND;
        // Only a timeout is an empty slot. The caller reports a mounted card and one without FAT.
        const bool is_unusable = error != ESP_OK && error != ESP_FAIL && error != ESP_ERR_TIMEOUT;
        if (std::exchange(last_error_, error) != error && is_unusable) {
            platform::print_error("k32node: " + words(text::card::unusable, esp_err_to_name(error)) + "\n");
        }
        if (error != ESP_OK) {
            return error == ESP_FAIL ? State::unreadable : State::empty;
        }
        FF_DIR top;
        if (f_opendir(&top, "") != FR_OK) {
            unmount();
            return State::empty;
        }
        volume_ = top.obj.fs;
        f_closedir(&top);
        return State::mounted;
    }

    const spi_host_device_t host_;
    const int select_;
    bool has_bus_;
    esp_err_t last_error_ = ESP_OK;
    sdmmc_card_t *card_ = nullptr;
    const FATFS *volume_ = nullptr; // while it is mounted
};

} // namespace

extern "C" esp_err_t __real_sdmmc_init_spi_crc(sdmmc_card_t *card);

// Some cards reject the command that enables CRC, and accept it the second time. ESP-IDF retries from 5.5.5
// on.
extern "C" esp_err_t __wrap_sdmmc_init_spi_crc(sdmmc_card_t *card) {
    constexpr uint32_t retry_ms = 10;
    const esp_err_t error = __real_sdmmc_init_spi_crc(card);
    if (error != ESP_ERR_NOT_SUPPORTED) {
        return error;
    }
    vTaskDelay(pdMS_TO_TICKS(retry_ms));
    return __real_sdmmc_init_spi_crc(card);
}

hardware::CardSlot &card_driver(const hardware::Layout &layout) {
    static CardDriver driver(layout);
    return driver;
}

} // namespace kube32::board
