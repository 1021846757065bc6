#include "kube32/net/tls_details.hpp"

#include <mbedtls/ssl.h>
#include <mbedtls/x509_crt.h>

namespace kube32::net {

CipherSuite cipher_suite_at(uint32_t index) {
    const int *number = mbedtls_ssl_list_ciphersuites();
    for (; index > 0 && *number != 0; index--) {
        number++;
    }
    return {uint16_t(*number), mbedtls_ssl_get_ciphersuite_name(*number)};
}

bool TlsDetails::restrict_suites(mbedtls_ssl_config &config, Bytes numbers) {
    const size_t count = numbers.size() / 2;
    if (!suites_.resize(count + 1)) { // a zero ends the list
        return false;
    }
    for (size_t index = 0; index < count; index++) {
        suites_[index] = numbers[2 * index] << 8 | numbers[2 * index + 1];
    }
    mbedtls_ssl_conf_ciphersuites(&config, suites_.data());
    return true;
}

int TlsDetails::keep(const mbedtls_x509_crt &certificate, int depth) {
    if (size_t(depth) >= chain_.size()) {
        return MBEDTLS_ERR_X509_FATAL_ERROR;
    }
    Array<uint8_t> &kept = chain_[size_t(depth)];
    kept.clear();
    return kept.append(certificate.raw.p, certificate.raw.len) ? 0 : MBEDTLS_ERR_X509_ALLOC_FAILED;
}

void TlsDetails::forget_certificates() {
    for (Array<uint8_t> &kept : chain_) {
        kept.clear();
    }
}

Bytes TlsDetails::certificate(uint32_t depth) const {
    return depth < chain_.size() ? Bytes(chain_[depth].data(), chain_[depth].size()) : Bytes();
}

} // namespace kube32::net
