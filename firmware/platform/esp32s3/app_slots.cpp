// By esp_ota_*, which check an image before they let it start.
#include "app_slots.hpp"

#include "reset.hpp"
#include "storage.hpp"

#include "node/image_signature.hpp"

#include "kube32/formats/sha256.hpp"
#include "kube32/generated/board.hpp"
#include "kube32/generated/messages.hpp"

#include <esp_heap_caps.h>
#include <esp_image_format.h>
#include <esp_secure_boot.h>

#include <algorithm>
#include <array>

namespace kube32::board {

namespace {

constexpr uint8_t magic = 0xE9;
constexpr size_t chip_at = 12;       // of an image's header
constexpr size_t page_bytes = 65536; // of what maps the flash
constexpr size_t buffer_bytes = 4096;
static_assert(buffer_bytes == node::signature_sector_bytes);

#ifndef CONFIG_SECURE_SIGNED_ON_UPDATE_NO_SECURE_BOOT
static_assert(!has_signed_updates, "signed-updates needs ESP-IDF's check: do not disable it in sdkconfig");
#endif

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
    return code == ESP_OK ? Error() : failed(std::string("OTA slot ") + partition->label, code);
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
    if constexpr (has_signed_updates) { // the file continues with padding and the signature sector
        constexpr size_t sector = node::signature_sector_bytes;
        image.image_len = (image.image_len + sector - 1) / sector * sector + sector;
    }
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

std::string AppSlots::signing_key() const {
#if CONFIG_SECURE_SIGNED_ON_UPDATE_NO_SECURE_BOOT && CONFIG_SECURE_SIGNED_APPS_RSA_SCHEME
    esp_image_sig_public_key_digests_t keys{};
    esp_err_t code = ESP_FAIL;
    in_storage([&] { code = esp_secure_boot_get_signature_blocks_for_running_app(true, &keys); });
    if (code == ESP_OK) {
        return hex(keys.key_digests[0]);
    }
#endif
    return {};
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
    written_ = 0;
    return result(other_, code);
}

Error AppSlots::write(Bytes piece) {
    esp_err_t code = ESP_OK;
    while (code == ESP_OK && !piece.empty()) {
        const Bytes part = piece.first(std::min(piece.size(), buffer_bytes));
        std::copy(part.begin(), part.end(), buffer_.get());
        in_storage([&] { code = esp_ota_write(handle_, buffer_.get(), part.size()); });
        written_ += part.size();
        piece = piece.subspan(part.size());
    }
    return result(other_, code);
}

// esp_ota_end gives the same code for every bad signature. It would also accept an image without its last
// sector if the partition still has that sector from an earlier upload.
Error AppSlots::check_signer() {
    if constexpr (has_signed_updates) {
        Bytes sector;
        esp_err_t code = ESP_OK;
        if (node::has_signed_size(written_)) {
            in_storage([&] {
                code = esp_partition_read(other_, written_ - buffer_bytes, buffer_.get(), buffer_bytes);
            });
            sector = {buffer_.get(), buffer_bytes};
        }
        return code == ESP_OK ? node::check_signer(sector, signing_key()) : result(other_, code);
    }
    return {};
}

Error AppSlots::close() {
    if (Error error = check_signer()) {
        return error;
    }
    buffer_.reset();
    esp_err_t code = ESP_FAIL;
    in_storage([&] { code = esp_ota_end(std::exchange(handle_, 0)); });
    if constexpr (has_signed_updates) {
        if (code == ESP_ERR_OTA_VALIDATE_FAILED) {
            return node::invalid_signature();
        }
    }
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
