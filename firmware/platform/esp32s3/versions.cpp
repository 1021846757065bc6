// Refuses versions of ESP-IDF whose private parts have not been compared with what the firmware expects:
// - net/tls_buffers.hpp reads the header of `esp_mbedtls_ssl_buf` to prevent a buffer overflow.
// - receive_window.cpp and send_queue.cpp use the structures below lwIP's sockets.
// - The linker wrappers replace functions that are not public.
// Check these before you allow another version here and in kube32_build/generate/pins.py.
#include <esp_idf_version.h>
#include <mbedtls/version.h>
#include <sdkconfig.h>

static_assert(ESP_IDF_VERSION >= ESP_IDF_VERSION_VAL(5, 5, 3) &&
                  ESP_IDF_VERSION <= ESP_IDF_VERSION_VAL(5, 5, 7),
              "Kube32 needs ESP-IDF 5.5.3 to 5.5.7");

#ifdef CONFIG_MBEDTLS_DYNAMIC_BUFFER
static_assert(MBEDTLS_VERSION_MAJOR == 3 && MBEDTLS_VERSION_MINOR == 6,
              "Kube32 needs the mbedTLS 3.6 that ESP-IDF includes");
#endif
