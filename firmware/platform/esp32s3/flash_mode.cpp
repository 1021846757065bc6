// Lets a board boot from a flash chip on which quad mode cannot be enabled.
// The ROM starts in dual mode, and the bootloader stays in it if the chip does not keep its Quad Enable bit.
// ESP-IDF's flash driver then tries that bit again, and aborts the boot when it fails.
#include <esp_flash.h>

// NOLINTBEGIN(bugprone-reserved-identifier): the linker sets the names
extern "C" esp_err_t __real_esp_flash_init_main(esp_flash_t *chip);

extern "C" esp_err_t __wrap_esp_flash_init_main(esp_flash_t *chip) {
    const esp_err_t error = __real_esp_flash_init_main(chip);
    if (error != ESP_ERR_FLASH_NO_RESPONSE || !esp_flash_is_quad_mode(chip)) {
        return error;
    }
    chip->read_mode = SPI_FLASH_DIO;
    return __real_esp_flash_init_main(chip);
}
// NOLINTEND(bugprone-reserved-identifier)
