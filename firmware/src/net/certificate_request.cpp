// Generates a node's key and its certificate signing request.
#include "kube32/net/tls.hpp"

#include "kube32/net/tls_support.hpp"
#include "kube32/platform/heap.hpp"

#include <mbedtls/pem.h>
#include <mbedtls/x509_csr.h>

#include <algorithm>
#include <array>
#include <vector>

namespace kube32::net {

namespace {

constexpr size_t pem_bytes = 2048;

struct Request {
    Request() {
        mbedtls_pk_init(&key);
        mbedtls_x509write_csr_init(&csr);
    }
    ~Request() {
        mbedtls_x509write_csr_free(&csr);
        mbedtls_pk_free(&key);
    }
    Request(const Request &) = delete;
    Request &operator=(const Request &) = delete;
    mbedtls_pk_context key;
    mbedtls_x509write_csr csr;
};

// mbedTLS puts a NULL behind the algorithm of an ECDSA signature, which RFC 5758 forbids and others refuse.
// What is signed lies before it and stays as it is.
std::vector<uint8_t> without_null(Bytes der) {
    constexpr std::array<uint8_t, 14> wrong{0x30, 12, 6, 8, 0x2A, 0x86, 0x48, 0xCE, 0x3D, 4, 3, 2, 5, 0};
    const size_t header = der[1] < 0x80 ? 2 : 2 + (der[1] & 0x7F);
    std::vector<uint8_t> content(der.begin() + long(header), der.end());
    const auto found = std::search(content.begin(), content.end(), wrong.begin(), wrong.end());
    if (found != content.end()) {
        found[1] = 10;
        content.erase(found + 12, found + 14);
    }
    const auto size = content.size();
    content.insert(content.begin(), {0x30, 0x82, uint8_t(size >> 8), uint8_t(size)});
    if (size < 256) { // the shortest form is the only one in DER
        content.erase(content.begin() + 2);
        content[1] = 0x81;
    }
    return content;
}

} // namespace

Result<KeyRequest> request_certificate(std::string_view group, std::string_view name) {
    const heap::RareFailures arithmetic;
    Request made;
    std::string subject("O=");
    subject += group;
    subject += ",CN=";
    subject += name;
    int code = generate_key(made.key);
    mbedtls_x509write_csr_set_md_alg(&made.csr, MBEDTLS_MD_SHA256);
    mbedtls_x509write_csr_set_key(&made.csr, &made.key);
    code = code != 0 ? code : mbedtls_x509write_csr_set_subject_name(&made.csr, subject.c_str());
    std::vector<uint8_t> key(pem_bytes); // a third of a board's stack, if they lay there
    std::vector<uint8_t> der(pem_bytes);
    std::vector<uint8_t> request(pem_bytes);
    code = code != 0 ? code : mbedtls_pk_write_key_pem(&made.key, key.data(), key.size());
    // How many bytes lie at the end of `der`.
    const int size =
        code != 0 ? code : mbedtls_x509write_csr_der(&made.csr, der.data(), der.size(), tls_random, nullptr);
    code = std::min(size, 0);
    if (code == 0) {
        const std::vector<uint8_t> content = without_null(Bytes(der).last(size_t(size)));
        size_t written = 0;
        code = mbedtls_pem_write_buffer("-----BEGIN CERTIFICATE REQUEST-----\n",
                                        "-----END CERTIFICATE REQUEST-----\n", content.data(), content.size(),
                                        request.data(), request.size(), &written);
    }
    if (code != 0) {
        return tls_error("certificate request", code);
    }
    return KeyRequest{reinterpret_cast<char *>(key.data()), reinterpret_cast<char *>(request.data())};
}

} // namespace kube32::net
