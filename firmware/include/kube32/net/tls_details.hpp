// What a pod can choose for its TLS handshake, and learn about it.
#pragma once

#include "kube32/base/array.hpp"
#include "kube32/base/bytes.hpp"

#include <array>

struct mbedtls_ssl_config;
struct mbedtls_x509_crt;

namespace kube32::net {

struct CipherSuite {
    uint16_t number = 0; // IANA's
    const char *name = "";
};

// One of the suites that this build of mbedTLS has. The number is 0 after the last.
CipherSuite cipher_suite_at(uint32_t index);

// It belongs to one handshake, and must outlive the configuration that it changes.
class TlsDetails {
  public:
    // Offers only these suites, of 2 bytes each in network order. False if the heap is short.
    bool restrict_suites(mbedtls_ssl_config &config, Bytes numbers);
    // For the chain that mbedTLS builds, which has no certificate that the server merely appended. Returns 0
    // or an error of mbedTLS.
    int keep(const mbedtls_x509_crt &certificate, int depth);
    void forget_certificates();

    // The server's own has the depth 0. Call it only after a success, because the crypto task writes them.
    Bytes certificate(uint32_t depth) const;

    const char *cipher = "";
    const char *version = "";
    int32_t error = 0;         // of mbedTLS
    uint32_t verify_flags = 0; // MBEDTLS_X509_BADCERT_*

  private:
    static constexpr size_t longest_chain = 10;

    Array<int> suites_;
    std::array<Array<uint8_t>, longest_chain> chain_;
};

} // namespace kube32::net
