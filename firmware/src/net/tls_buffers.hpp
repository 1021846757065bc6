// The heap that a TLS session needs for its records.
//
// With CONFIG_MBEDTLS_DYNAMIC_BUFFER, ESP-IDF allocates a receive buffer for each record once it has the
// header, and a send buffer of the largest size for each write and handshake step. Between records it keeps
// two small blocks (components/mbedtls/port/dynamic). Other builds of mbedTLS have fixed buffers, which the
// simulated heap excludes; this class allocates ESP-IDF's blocks in their place.
#pragma once

#include "kube32/base/pod_pool.hpp"

#include <mbedtls/platform.h>
#include <mbedtls/ssl.h>
#include <mbedtls/version.h>

#include <cstdint>
#include <cstdlib>
#include <cstring>

#ifdef CONFIG_MBEDTLS_DYNAMIC_BUFFER
// ESP-IDF declares these in a private header. The first does nothing while a send buffer is allocated.
extern "C" int esp_mbedtls_add_tx_buffer(mbedtls_ssl_context *ssl, size_t content_bytes);
extern "C" int esp_mbedtls_free_tx_buffer(mbedtls_ssl_context *ssl);
#endif

namespace kube32::net {

// mbedTLS answers a damaged record or a request to renegotiate with an alert, from within the call that
// reads. ESP-IDF allocates no send buffer for that call, and an encrypted alert overruns the idle one.
// Call this before mbedTLS parses a record. False if the heap is exhausted.
inline bool allocate_send_buffer([[maybe_unused]] mbedtls_ssl_context &ssl,
                                 [[maybe_unused]] size_t content_bytes) {
#ifdef CONFIG_MBEDTLS_DYNAMIC_BUFFER
    const bool encrypts = ssl.MBEDTLS_PRIVATE(transform_out) != nullptr;
    return !encrypts || esp_mbedtls_add_tx_buffer(&ssl, content_bytes) == 0;
#else
    return true;
#endif
}

// Frees the send buffer, unless a part of its record is still unsent. True if it did.
inline bool free_send_buffer(mbedtls_ssl_context &ssl) {
#if MBEDTLS_VERSION_MAJOR >= 3
    const bool is_sent = ssl.MBEDTLS_PRIVATE(out_left) == 0;
#else
    const bool is_sent = ssl.out_left == 0;
#endif
#ifdef CONFIG_MBEDTLS_DYNAMIC_BUFFER
    if (is_sent) {
        esp_mbedtls_free_tx_buffer(&ssl);
    }
#endif
    return is_sent;
}

// ESP-IDF 5.5 sizes the receive buffer for one record. After a warning alert, an empty record or a handshake
// fragment, mbedTLS reads the next record into the same buffer, so any peer could overflow it.
inline bool overflows_receive_buffer([[maybe_unused]] const mbedtls_ssl_context &ssl,
                                     [[maybe_unused]] const unsigned char *into,
                                     [[maybe_unused]] size_t size) {
#ifdef CONFIG_MBEDTLS_DYNAMIC_BUFFER
    if (const unsigned char *buffer = ssl.MBEDTLS_PRIVATE(in_buf)) {
        unsigned capacity; // the last field of `esp_mbedtls_ssl_buf` before its data
        std::memcpy(&capacity, buffer - sizeof capacity, sizeof capacity);
        const uintptr_t offset = reinterpret_cast<uintptr_t>(into) - reinterpret_cast<uintptr_t>(buffer);
        return offset <= capacity && size > capacity - offset; // a first header is read onto the stack
    }
#endif
    return false;
}

// A record that finds no gap in a fragmented heap would cost a response that was already computed. Smaller
// blocks may belong to a session, which would stay in the pool for long.
inline void *take_tls_block(size_t bytes) {
    return bytes >= 1024 ? memory::take_briefly(bytes) : std::malloc(bytes);
}

// Has ESP-IDF allocate its record buffers as `RecordBuffer` does.
inline void set_tls_allocator() {
#ifdef CONFIG_MBEDTLS_DYNAMIC_BUFFER
    if (limits::tls_full_records == 0) {
        const auto take_zeroed = [](size_t count, size_t each) -> void * {
            size_t bytes = 0;
            void *block = __builtin_mul_overflow(count, each, &bytes) ? nullptr : take_tls_block(bytes);
            return block != nullptr ? std::memset(block, 0, bytes) : nullptr;
        };
        mbedtls_platform_set_calloc_free(take_zeroed, memory::give_back);
    }
#endif
}

class RecordBuffer {
  public:
    RecordBuffer() { release(); }
    ~RecordBuffer() { memory::give_back(block_); }
    RecordBuffer(const RecordBuffer &) = delete;

    // Call it before mbedTLS allocates. False if the heap is exhausted.
    bool acquire(size_t content_bytes) {
        const size_t bytes = content_bytes + overhead_bytes;
        return bytes == bytes_ || resize(bytes);
    }
    void release() { resize(idle_bytes); }
    bool is_acquired() const { return bytes_ > idle_bytes; }

  private:
    // ESP-IDF's header, and the largest record header, IV, MAC and padding.
    static constexpr size_t overhead_bytes = 8 + 13 + 16 + 48 + 256;
    static constexpr size_t idle_bytes = 45;

    bool resize(size_t bytes) {
#ifndef CONFIG_MBEDTLS_DYNAMIC_BUFFER
        if (bytes != bytes_) {
            memory::give_back(block_);
            block_ = take_tls_block(bytes);
        }
        bytes = block_ != nullptr ? bytes : 0;
#endif
        bytes_ = bytes;
        return bytes != 0;
    }

    void *block_ = nullptr;
    size_t bytes_ = 0;
};

} // namespace kube32::net
