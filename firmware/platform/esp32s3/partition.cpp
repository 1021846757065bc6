// Partitions, by name.
#include "partition.hpp"

#include "hardware.hpp"
#include "storage.hpp"

#include <freertos/FreeRTOS.h>
#include <freertos/task.h>

#include <string>

namespace kube32::board {

namespace {

// ESP-IDF's timeout, which is that of a GD25Q127 at 125 °C. The typical time is 150 ms.
constexpr uint32_t most_block_erase_ms = 4100;

Error failed(const char *name, const char *what, esp_err_t code) {
    std::string text("partition ");
    text += name;
    text += ": ";
    text += what;
    if (code != ESP_OK) {
        text += ": ";
        text += esp_err_to_name(code);
    }
    return Error(ErrorKind::io, text);
}

} // namespace

Error Partition::open(const char *name) {
    partition_ = esp_partition_find_first(ESP_PARTITION_TYPE_DATA, ESP_PARTITION_SUBTYPE_ANY, name);
    if (partition_ == nullptr) {
        return failed(name, "is not in the partition table; run kube32-build flash", ESP_OK);
    }
    if (partition_->encrypted || partition_->erase_size != k32l::sector_bytes) {
        return failed(name, "is encrypted, or its sectors are not 4096 bytes", ESP_OK);
    }
    const void *content = nullptr;
    esp_partition_mmap_handle_t handle = 0;
    const esp_err_t code =
        esp_partition_mmap(partition_, 0, partition_->size, ESP_PARTITION_MMAP_DATA, &content, &handle);
    if (code != ESP_OK) {
        return failed(name, "cannot be mapped", code);
    }
    geometry_.sectors = partition_->size / k32l::sector_bytes;
    image_ = {static_cast<const uint8_t *>(content), partition_->size};
    return {};
}

bool Partition::can_erase_block() const {
    const bool is_aligned = partition_->address % (block_sectors * k32l::sector_bytes) == 0;
    return is_aligned && hardware_tolerates_pause(most_block_erase_ms);
}

// ESP-IDF uses the flash's command for a block if the range is one.
Error Partition::erase_sectors(uint32_t first, uint32_t count) {
    esp_err_t code = ESP_FAIL;
    in_storage([&] {
        code = esp_partition_erase_range(partition_, first * k32l::sector_bytes, count * k32l::sector_bytes);
    });
    vTaskDelay(2); // the timer of the outputs must run between two erases
    return code == ESP_OK ? Error() : failed(partition_->label, "cannot be erased", code);
}

Error Partition::program(uint64_t offset, Bytes data) {
    esp_err_t code = ESP_FAIL;
    in_storage([&] { code = esp_partition_write(partition_, size_t(offset), data.data(), data.size()); });
    return code == ESP_OK ? Error() : failed(partition_->label, "cannot be written", code);
}

} // namespace kube32::board
