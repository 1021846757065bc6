#include "image_data.hpp"

#include "storage.hpp"

#include "node/image_data.hpp"

#include "kube32/api/data/image_data.hpp"

#include <esp_heap_caps.h>
#include <esp_ota_ops.h>
#include <esp_partition.h>

#include <algorithm>
#include <cstdlib>

namespace kube32 {

namespace {

#include "kube32/generated/api_image_data.inc"

class InactiveSlot final : public node::DataSlot {
  public:
    InactiveSlot() {
        board::in_storage([this] { partition_ = esp_ota_get_next_update_partition(nullptr); });
    }

    Error read_data(size_t offset, MutableBytes into) override {
        esp_err_t code = ESP_FAIL;
        if (partition_ != nullptr) {
            board::in_storage([&] {
                code = esp_partition_read(partition_, data_slot_offset + offset, into.data(), into.size());
            });
        }
        return result(code);
    }

    // ESP-IDF would write from PSRAM or mapped flash in pieces of 32 bytes, so the piece is copied first.
    Error write_data(size_t offset, Bytes piece) override {
        auto *copy =
            static_cast<uint8_t *>(heap_caps_malloc(piece.size(), MALLOC_CAP_INTERNAL | MALLOC_CAP_8BIT));
        if (copy == nullptr) {
            return result(ESP_ERR_NO_MEM);
        }
        std::ranges::copy(piece, copy);
        const size_t at = data_slot_offset + offset;
        esp_err_t code = partition_ != nullptr ? ESP_OK : ESP_FAIL;
        board::in_storage([&] {
            if (code == ESP_OK && at % sector_bytes == 0) {
                code = esp_partition_erase_range(partition_, at, sector_bytes);
            }
            if (code == ESP_OK) {
                code = esp_partition_write(partition_, at, copy, piece.size());
            }
        });
        std::free(copy);
        return result(code);
    }

  private:
    static Error result(esp_err_t code) {
        return code == ESP_OK ? Error()
                              : Error(ErrorKind::io, std::string("OTA slot: ") + esp_err_to_name(code));
    }

    const esp_partition_t *partition_ = nullptr;
};

// The digest is a part of the mark, which kube32-build finds in the image's file.
node::ImageData &own_data() {
    constexpr size_t digest_digits = 64;
    const std::string_view mark(data_mark);
    static InactiveSlot slot;
    static node::ImageData data(slot, mark.substr(mark.find('=') + 1, digest_digits), data_bytes, "");
    return data;
}

} // namespace

kubelet::ImageData &board::image_data() {
    return own_data();
}

bool platform::read_image_data(size_t offset, MutableBytes into) {
    return own_data().read(offset, into);
}

} // namespace kube32
