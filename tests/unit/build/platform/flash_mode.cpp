// The start of ESP-IDF's flash driver on a chip that has quad mode ("quad"), lacks it ("dual") or does not
// respond ("absent"). Prints the outcome, first without the wrapper and then with it.
#include <idf.h>

#include <cstdio>
#include <string_view>

namespace {
std::string_view kind;
} // namespace

bool esp_flash_is_quad_mode(const esp_flash_t *chip) {
    return chip->read_mode == SPI_FLASH_QIO || chip->read_mode == SPI_FLASH_QOUT;
}

// NOLINTBEGIN(bugprone-reserved-identifier): the linker sets the names
extern "C" esp_err_t __wrap_esp_flash_init_main(esp_flash_t *chip);

extern "C" esp_err_t __real_esp_flash_init_main(esp_flash_t *chip) {
    const bool fails = kind == "absent" || (kind == "dual" && esp_flash_is_quad_mode(chip));
    return fails ? ESP_ERR_FLASH_NO_RESPONSE : ESP_OK;
}
// NOLINTEND(bugprone-reserved-identifier)

int main(int, char **arguments) {
    kind = arguments[1];
    for (const auto start : {__real_esp_flash_init_main, __wrap_esp_flash_init_main}) {
        esp_flash_t chip{SPI_FLASH_QIO};
        const bool has_started = start(&chip) == ESP_OK;
        std::puts(!has_started ? "aborts" : esp_flash_is_quad_mode(&chip) ? "qio" : "dio");
    }
}
