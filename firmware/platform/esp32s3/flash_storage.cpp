// Maps the partition at boot. Its write buffer is allocated at the first use.
#include "flash_storage.hpp"

#include "partition.hpp"
#include "storage.hpp"

#include "kube32/generated/limits.hpp"
#include "kube32/hardware/flash_card.hpp"

#include <esp_heap_caps.h>

#include <new>

namespace kube32::board {

namespace {

class PartitionCard final : public hardware::FlashCard {
  public:
    PartitionCard(async::Loop &loop, const esp_partition_t &partition, Bytes image)
        : FlashCard(loop, image), partition_(partition), image_(image) {}

  private:
    Flash *flash() override {
        if (flash_ == nullptr) {
            void *memory = heap_caps_malloc(sizeof(Partition), MALLOC_CAP_INTERNAL | MALLOC_CAP_8BIT);
            flash_ = memory == nullptr ? nullptr : new (memory) Partition(partition_, image_);
        }
        return flash_;
    }

    const esp_partition_t &partition_;
    const Bytes image_;
    Partition *flash_ = nullptr; // lives until the reset
};

} // namespace

hardware::Card *open_flash_storage(async::Loop &loop) {
    // After a write, ESP-IDF invalidates only one mapping of a page, so the journal must not share one.
    constexpr uint32_t mmu_page_bytes = 0x10000;
    constexpr size_t bytes = limits::flash_storage_partition_bytes;
    const esp_partition_t *found = nullptr;
    const void *content = nullptr;
    esp_err_t code = ESP_FAIL;
    in_storage([&] {
        found = esp_partition_find_first(ESP_PARTITION_TYPE_DATA, ESP_PARTITION_SUBTYPE_ANY, "storage");
        const bool is_suitable = found != nullptr && !found->encrypted && found->size >= bytes &&
                                 found->address % mmu_page_bytes == 0;
        if (is_suitable) {
            esp_partition_mmap_handle_t handle = 0;
            code = esp_partition_mmap(found, 0, bytes, ESP_PARTITION_MMAP_DATA, &content, &handle);
        }
    });
    if (code != ESP_OK) {
        return nullptr;
    }
    return new PartitionCard(loop, *found, {static_cast<const uint8_t *>(content), bytes});
}

} // namespace kube32::board
