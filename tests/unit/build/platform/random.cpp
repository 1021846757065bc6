// Boots with the radio off, and prints two keys. The hardware generator returns zeros, except while the ADC's
// noise source is enabled: then it returns the first argument. Without an argument, nothing seeds.
#include "platform/esp32s3/random.hpp"

#include "kube32/platform/mutex.hpp"
#include "kube32/platform/system.hpp"

#include <idf.h>

#include <array>
#include <cstdio>
#include <cstring>

namespace {
bool is_source_enabled;
char noise;
} // namespace

void bootloader_random_enable() {
    is_source_enabled = true;
}
void bootloader_random_disable() {
    is_source_enabled = false;
}
void esp_fill_random(void *into, size_t size) {
    std::memset(into, is_source_enabled ? noise : 0, size);
}

kube32::Mutex::Mutex() = default;
kube32::Mutex::~Mutex() = default;
void kube32::Mutex::lock() {}
void kube32::Mutex::unlock() {}

int main(int count, char **arguments) {
    if (count > 1) {
        noise = arguments[1][0];
        kube32::board::seed_random();
    }
    std::puts(is_source_enabled ? "the ADC is in use" : "the ADC is free");
    for (int i = 0; i < 2; i++) {
        std::array<uint8_t, 45> key{};
        kube32::platform::random(key);
        for (const uint8_t byte : key) {
            std::printf("%02x", byte);
        }
        std::puts("");
    }
}
