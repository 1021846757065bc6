// NVS.
#include "settings.hpp"

#include "storage.hpp"

#include "kube32/platform/files.hpp"

#include <nvs.h>
#include <nvs_flash.h>

namespace kube32::board {

namespace {

constexpr const char *space = "k32";

} // namespace

void open_settings() {
    esp_err_t code = nvs_flash_init();
    if (code == ESP_ERR_NVS_NO_FREE_PAGES || code == ESP_ERR_NVS_NEW_VERSION_FOUND) {
        platform::print_error("erasing the unreadable settings in NVS; run kube32-build provision\n");
        nvs_flash_erase();
        code = nvs_flash_init();
    }
    if (code != ESP_OK) {
        platform::print_error(std::string("cannot open the settings in NVS: ") + esp_err_to_name(code) +
                              "\n");
    }
}

std::string setting(std::string_view name) {
    std::string value;
    in_storage([&] {
        nvs_handle_t handle = 0;
        if (nvs_open(space, NVS_READONLY, &handle) != ESP_OK) {
            return;
        }
        const std::string key(name);
        size_t size = 0;
        if (nvs_get_str(handle, key.c_str(), nullptr, &size) == ESP_OK && size > 1) {
            value.resize(size); // with the zero at its end
            value.resize(nvs_get_str(handle, key.c_str(), value.data(), &size) == ESP_OK ? size - 1 : 0);
        }
        nvs_close(handle);
    });
    return value;
}

Error set_setting(std::string_view name, std::string_view value) {
    esp_err_t code = ESP_FAIL;
    in_storage([&] {
        nvs_handle_t handle = 0;
        code = nvs_open(space, NVS_READWRITE, &handle);
        if (code != ESP_OK) {
            return;
        }
        const std::string key(name);
        code = value.empty() ? nvs_erase_key(handle, key.c_str())
                             : nvs_set_str(handle, key.c_str(), std::string(value).c_str());
        code = code == ESP_ERR_NVS_NOT_FOUND ? ESP_OK : code;
        code = code == ESP_OK ? nvs_commit(handle) : code;
        nvs_close(handle);
    });
    return code == ESP_OK
               ? Error()
               : Error(ErrorKind::io, std::string(name) + " cannot be stored: " + esp_err_to_name(code));
}

} // namespace kube32::board
