// Verifies a server outside the cluster, as net/outside_tls.py does for a simulated board.
#pragma once

#include "kube32/net/tls.hpp"
#include "kube32/net/tls_details.hpp"

#include <mbedtls/ssl.h>
#include <mbedtls/x509_crt.h>

namespace kube32::net {

// It belongs to one handshake, and must outlive the configuration that it changes.
//
// mbedTLS first verifies the chain against the given roots. If that fails, the public roots that the chain
// names as issuers are parsed, and mbedTLS verifies the whole chain again against those.
class ServerCheck {
  public:
    ServerCheck();
    ~ServerCheck();
    ServerCheck(const ServerCheck &) = delete;
    ServerCheck &operator=(const ServerCheck &) = delete;

    Error configure(mbedtls_ssl_config &config, const OutsideOptions &options);
    // `code` is the result of the handshake.
    void note_outcome(const mbedtls_ssl_context &ssl, int code);
    // The cause and the remedy, if the handshake has failed because of the certificate.
    Error refusal() const;

    TlsDetails details;
    std::string server_name;

  private:
    int add_roots(std::string_view roots, bool are_current);
    int add_public_issuers(const mbedtls_x509_crt &certificate);
    int inspect(const mbedtls_x509_crt &certificate, int depth, uint32_t &flags);
    int conclude(mbedtls_x509_crt &chain, uint32_t &flags);
    static int on_first_pass(void *self, mbedtls_x509_crt *certificate, int depth, uint32_t *flags);
    static int on_second_pass(void *self, mbedtls_x509_crt *certificate, int depth, uint32_t *flags);
    std::string cause() const;

    mbedtls_x509_crt given_;
    mbedtls_x509_crt public_;
    std::string_view remedy_;
    uint32_t first_flags_ = 0; // of the first pass so far
    bool verifies_ = false;
    bool uses_public_roots_ = false;
    bool keeps_certificates_ = false;
    bool has_skipped_roots_ = false;
};

} // namespace kube32::net
