// A partition of the flash as a Flash, mapped into the address space.
#pragma once

#include "kube32/storage/flash.hpp"

#include <esp_partition.h>

namespace kube32::board {

// One lies in internal RAM, and its buffer with it.
class Partition final : public Flash {
  public:
    Partition() = default;
    // For the start of a partition, which the caller has mapped.
    Partition(const esp_partition_t &partition, Bytes image) : partition_(&partition), image_(image) {
        geometry_.sectors = uint32_t(image.size() / k32l::sector_bytes);
    }

    // Error names the partition and what is wrong with it. On a task with an internal stack.
    Error open(const char *name);

    const k32l::Geometry &geometry() const override { return geometry_; }
    Bytes image() const override { return image_; }
    Error erase(uint32_t slot) override { return erase_sectors(slot, 1); }
    bool can_erase_block() const override;
    Error erase_block(uint32_t first_slot) override { return erase_sectors(first_slot, block_sectors); }
    Error program(uint64_t offset, Bytes data) override;
    Error sync() override { return {}; } // each operation is durable when it returns

  private:
    Error erase_sectors(uint32_t first, uint32_t count);

    const esp_partition_t *partition_ = nullptr;
    k32l::Geometry geometry_;
    Bytes image_;
};

} // namespace kube32::board
