// By esp_ota_*, which check an image before they let it start.
#include "app_slots.hpp"

#include "reset.hpp"
#include "storage.hpp"

#include "kube32/formats/sha256.hpp"
#include "kube32/generated/board.hpp"
#include "kube32/generated/messages.hpp"

#include <esp_heap_caps.h>
#include <esp_image_format.h>

#include <algorithm>
#include <array>

namespace kube32::board {

namespace {

constexpr uint8_t magic = 0xE9;
constexpr size_t chip_at = 12;       // of an image's header
constexpr size_t page_bytes = 65536; // of what maps the flash
constexpr size_t buffer_bytes = 4096;

struct Chip {
    uint16_t number;
    std::string_view name;
};
constexpr std::array<Chip, 7> chips{{{0x00, "esp32"},
                                     {0x02, "esp32s2"},
                                     {0x05, "esp32c3"},
                                     {0x09, "esp32s3"},
                                     {0x0C, "esp32c2"},
                                     {0x0D, "esp32c6"},
                                     {0x12, "esp32p4"}}};

Error failed(std::string what, esp_err_t code) {
    what += ": ";
    what += esp_err_to_name(code);
    return Error(ErrorKind::io, what);
}

Error result(const esp_partition_t *partition, esp_err_t code) {
    return code == ESP_OK ? Error() : failed(std::string("firmware in ") + partition->label, code);
}

} // namespace

AppSlots::AppSlots() {
    in_storage([this] { // the first of these calls disables the cache
        running_ = esp_ota_get_running_partition();
        other_ = esp_ota_get_next_update_partition(nullptr);
    });
}

// Of the image as it was written: what lies behind it in the partition is from before.
std::string AppSlots::sha256() const {
    esp_image_metadata_t image{};
    const esp_partition_pos_t place{running_->address, running_->size};
    esp_err_t code = ESP_FAIL;
    in_storage([&] { code = esp_image_get_metadata(&place, &image); });
    Sha256 hash;
    // Page by page where the chip maps it: a thousand reads would stop both cores a thousand times.
    for (size_t at = 0; code == ESP_OK && at < image.image_len; at += page_bytes) {
        const size_t size = std::min<size_t>(page_bytes, image.image_len - at);
        const void *content = nullptr;
        esp_partition_mmap_handle_t handle = 0;
        in_storage([&] {
            code = esp_partition_mmap(running_, at, size, ESP_PARTITION_MMAP_DATA, &content, &handle);
        });
        if (code == ESP_OK) {
            hash.update({static_cast<const uint8_t *>(content), size});
            in_storage([&] { esp_partition_munmap(handle); });
        }
    }
    const auto digest = hash.finish();
    return code == ESP_OK && digest ? hex(*digest) : std::string();
}

bool AppSlots::is_on_trial() const {
    esp_ota_img_states_t state = ESP_OTA_IMG_UNDEFINED;
    esp_err_t code = ESP_FAIL;
    in_storage([&] { code = esp_ota_get_state_partition(running_, &state); });
    return code == ESP_OK && state == ESP_OTA_IMG_PENDING_VERIFY;
}

std::string AppSlots::cause() const {
    return node::is_crash(last_reset()) ? std::string(text::firmware::crashed.text) : std::string();
}

bool AppSlots::fits(Bytes head, std::string &is_for) const {
    if (head.size() < chip_at + 2 || head[0] != magic) {
        return false;
    }
    const auto number = load_le<uint16_t>(head.data() + chip_at);
    const auto known = std::find_if(chips.begin(), chips.end(),
                                    [number](const Chip &chip) { return chip.number == number; });
    is_for = known == chips.end() ? "another chip" : known->name;
    return is_for == firmware_kind.substr(0, firmware_kind.find('-'));
}

Error AppSlots::open() {
    buffer_.reset(
        static_cast<uint8_t *>(heap_caps_malloc(buffer_bytes, MALLOC_CAP_INTERNAL | MALLOC_CAP_8BIT)));
    if (!buffer_) {
        return result(other_, ESP_ERR_NO_MEM);
    }
    esp_err_t code = ESP_FAIL;
    // Sectors are erased as the image comes: the node goes on meanwhile.
    in_storage([&] { code = esp_ota_begin(other_, OTA_WITH_SEQUENTIAL_WRITES, &handle_); });
    if (code != ESP_OK) {
        buffer_.reset();
    }
    return result(other_, code);
}

Error AppSlots::write(Bytes piece) {
    esp_err_t code = ESP_OK;
    while (code == ESP_OK && !piece.empty()) {
        const Bytes part = piece.first(std::min(piece.size(), buffer_bytes));
        std::copy(part.begin(), part.end(), buffer_.get());
        in_storage([&] { code = esp_ota_write(handle_, buffer_.get(), part.size()); });
        piece = piece.subspan(part.size());
    }
    return result(other_, code);
}

Error AppSlots::close() {
    buffer_.reset();
    esp_err_t code = ESP_FAIL;
    in_storage([&] { code = esp_ota_end(std::exchange(handle_, 0)); });
    return result(other_, code);
}

void AppSlots::drop() {
    buffer_.reset();
    if (handle_ != 0) {
        in_storage([&] { esp_ota_abort(std::exchange(handle_, 0)); });
    }
}

Error AppSlots::choose() {
    esp_err_t code = ESP_FAIL;
    in_storage([&] { code = esp_ota_set_boot_partition(other_); });
    return result(other_, code);
}

Error AppSlots::confirm() {
    esp_err_t code = ESP_FAIL;
    in_storage([&] { code = esp_ota_mark_app_valid_cancel_rollback(); });
    return result(running_, code);
}

} // namespace kube32::board
