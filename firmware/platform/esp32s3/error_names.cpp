// Replaces esp_err_to_name, whose table takes 6 KB of flash. It names the errors that settings, flash, OTA
// updates and microSD cards commonly report, and gives the code of any other.
#include <esp_err.h>
#include <esp_ota_ops.h>
#include <nvs.h>

#include <array>
#include <cstdio>

namespace {

struct ErrorName {
    esp_err_t code;
    const char *name;
};

constexpr ErrorName error_names[] = {
    {ESP_OK, "ESP_OK"},
    {ESP_FAIL, "ESP_FAIL"},
    {ESP_ERR_NO_MEM, "ESP_ERR_NO_MEM"},
    {ESP_ERR_INVALID_ARG, "ESP_ERR_INVALID_ARG"},
    {ESP_ERR_INVALID_STATE, "ESP_ERR_INVALID_STATE"},
    {ESP_ERR_INVALID_SIZE, "ESP_ERR_INVALID_SIZE"},
    {ESP_ERR_NOT_FOUND, "ESP_ERR_NOT_FOUND"},
    {ESP_ERR_NOT_SUPPORTED, "ESP_ERR_NOT_SUPPORTED"},
    {ESP_ERR_TIMEOUT, "ESP_ERR_TIMEOUT"},
    {ESP_ERR_INVALID_RESPONSE, "ESP_ERR_INVALID_RESPONSE"},
    {ESP_ERR_INVALID_CRC, "ESP_ERR_INVALID_CRC"},
    {ESP_ERR_NVS_NOT_ENOUGH_SPACE, "ESP_ERR_NVS_NOT_ENOUGH_SPACE"},
    {ESP_ERR_NVS_NO_FREE_PAGES, "ESP_ERR_NVS_NO_FREE_PAGES"},
    {ESP_ERR_OTA_VALIDATE_FAILED, "ESP_ERR_OTA_VALIDATE_FAILED"},
    {ESP_ERR_OTA_ROLLBACK_INVALID_STATE, "ESP_ERR_OTA_ROLLBACK_INVALID_STATE"},
};

} // namespace

// The text of an unnamed error lasts until the next one. If two tasks format one at once, it can be garbled,
// but it stays terminated.
// NOLINTNEXTLINE(bugprone-reserved-identifier): the linker sets the name
extern "C" const char *__wrap_esp_err_to_name(esp_err_t code) {
    for (const ErrorName &entry : error_names) {
        if (entry.code == code) {
            return entry.name;
        }
    }
    static std::array<char, sizeof "ESP-IDF error 0xffffffff"> text;
    (void)std::snprintf(text.data(), text.size(), "ESP-IDF error 0x%x", unsigned(code));
    return text.data();
}
