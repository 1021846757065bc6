// Random numbers. The hardware generator is only pseudo-random while the radio is off, so its output is
// combined with that of a DRBG, which is seeded at boot from the noise of the ADC.
#include "random.hpp"

#include "kube32/platform/mutex.hpp"
#include "kube32/platform/system.hpp"

#include <bootloader_random.h>
#include <esp_random.h>
#include <mbedtls/hmac_drbg.h>

#include <array>
#include <cstdlib>
#include <optional>
#include <utility>

namespace kube32 {

namespace {

// The DRBG also calls this for its periodic reseeding, which keeps the entropy that it has.
int read_hardware(void * /*context*/, unsigned char *into, size_t size) {
    esp_fill_random(into, size);
    return 0;
}

// HMAC-DRBG allocates only when it is seeded. CTR-DRBG would use the AES unit, whose DMA needs heap.
class Generator {
  public:
    Generator() {
        mbedtls_hmac_drbg_init(&drbg_);
        const mbedtls_md_info_t *sha256 = mbedtls_md_info_from_type(MBEDTLS_MD_SHA256);
        bootloader_random_enable();
        const int code = mbedtls_hmac_drbg_seed(&drbg_, sha256, read_hardware, nullptr, nullptr, 0);
        bootloader_random_disable();
        if (code != 0) {
            std::abort();
        }
    }

    void fill(MutableBytes into) {
        const Guard guard(mutex_);
        esp_fill_random(into.data(), into.size());
        for (uint8_t &byte : into) {
            byte ^= next_byte();
        }
    }

  private:
    uint8_t next_byte() {
        if (unused_ == 0) {
            if (mbedtls_hmac_drbg_random(&drbg_, block_.data(), block_.size()) != 0) {
                std::abort();
            }
            unused_ = block_.size();
        }
        unused_--;
        return std::exchange(block_[unused_], 0);
    }

    Mutex mutex_;
    mbedtls_hmac_drbg_context drbg_{};
    std::array<uint8_t, 32> block_{}; // pods ask for four bytes at a time, and each request costs three HMACs
    size_t unused_ = 0;
};

std::optional<Generator> generator;

} // namespace

void board::seed_random() {
    generator.emplace();
}

void platform::random(MutableBytes into) {
    if (!generator) {
        std::abort();
    }
    generator->fill(into);
}

} // namespace kube32
