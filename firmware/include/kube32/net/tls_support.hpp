// Helpers over mbedTLS 2.28 (Debian) and 3.x (ESP-IDF).
#pragma once

#include "kube32/base/error.hpp"
#include "kube32/platform/system.hpp"

#include <mbedtls/pk.h>
#include <mbedtls/version.h>

#include <string>

namespace kube32::net {

// Describes an error code of mbedTLS.
Error tls_error(std::string_view what, int code);
// Whether an error code of mbedTLS reports a failed allocation.
bool is_out_of_memory(int code);

// Without state, so that the loop and the crypto task can both use it.
inline int tls_random(void *, unsigned char *into, size_t size) {
    platform::random({into, size});
    return 0;
}

// PEM is read with its closing zero.
inline const unsigned char *pem_data(const std::string &pem) {
    return reinterpret_cast<const unsigned char *>(pem.c_str());
}

inline int parse_key(mbedtls_pk_context &key, const std::string &pem) {
#if MBEDTLS_VERSION_MAJOR >= 3
    return mbedtls_pk_parse_key(&key, pem_data(pem), pem.size() + 1, nullptr, 0, tls_random, nullptr);
#else
    return mbedtls_pk_parse_key(&key, pem_data(pem), pem.size() + 1, nullptr, 0);
#endif
}

// ECDSA P-256.
inline int generate_key(mbedtls_pk_context &key) {
    const int code = mbedtls_pk_setup(&key, mbedtls_pk_info_from_type(MBEDTLS_PK_ECKEY));
    return code != 0 ? code
                     : mbedtls_ecp_gen_key(MBEDTLS_ECP_DP_SECP256R1, mbedtls_pk_ec(key), tls_random, nullptr);
}

} // namespace kube32::net
