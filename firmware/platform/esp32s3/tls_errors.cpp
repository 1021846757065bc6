// Replaces mbedtls_strerror, whose table takes 14 KB of flash. It has texts for the errors that a user can
// act on, and gives the code of every error.
#include <mbedtls/ssl.h>
#include <mbedtls/x509.h>

#include <cstdio>

namespace {

const char *tls_error_text(int code) {
    switch (code) {
    case MBEDTLS_ERR_SSL_CONN_EOF:
    case MBEDTLS_ERR_SSL_PEER_CLOSE_NOTIFY:
        return "the peer closed the connection";
    case MBEDTLS_ERR_SSL_FATAL_ALERT_MESSAGE:
        return "the peer sent a fatal alert";
    case MBEDTLS_ERR_SSL_INVALID_RECORD:
        return "invalid or oversized TLS record";
#ifdef MBEDTLS_ERR_SSL_HANDSHAKE_FAILURE // the host's mbedTLS 2, which checks this file, lacks both
    case MBEDTLS_ERR_SSL_HANDSHAKE_FAILURE:
    case MBEDTLS_ERR_SSL_BAD_PROTOCOL_VERSION:
        return "no common version or cipher suite";
#endif
    case MBEDTLS_ERR_SSL_NO_CLIENT_CERTIFICATE:
        return "the client sent no certificate";
    case MBEDTLS_ERR_SSL_ALLOC_FAILED:
    case MBEDTLS_ERR_X509_ALLOC_FAILED:
    case MBEDTLS_ERR_MPI_ALLOC_FAILED:
        return "out of memory";
    default:
        return "failed";
    }
}

} // namespace

// NOLINTNEXTLINE(bugprone-reserved-identifier): the linker sets the name
extern "C" void __wrap_mbedtls_strerror(int code, char *text, size_t size) {
    (void)std::snprintf(text, size, "%s (mbedTLS error -0x%04X)", tls_error_text(code), unsigned(-code));
}
