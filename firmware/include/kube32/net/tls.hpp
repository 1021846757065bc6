// TLS by mbedTLS. Within the cluster, its CA is the only one that is trusted; peers prove their names by it.
#pragma once

#include "kube32/generated/limits.hpp"
#include "kube32/net/stream.hpp"

#include <memory>
#include <string>

namespace kube32::net {

// The heap to have free before connecting to a server outside the cluster, with `ca` as the trusted roots.
inline size_t outside_session_bytes(std::string_view ca) {
    return limits::tls_session_bytes + limits::tls_ca_heap_factor * ca.size();
}

// PEM texts.
struct Identity {
    std::string certificate;
    std::string key;
};

// How a client checks a server outside the cluster.
struct OutsideOptions {
    std::string_view roots; // PEM, or joined DER; those that a board cannot use are skipped
    bool uses_public_roots = false;
    std::string_view remedy; // for an unknown root; a text of the contract
    bool verifies = true;    // otherwise any server is taken, and the roots only complete the chain
    bool keeps_certificates = false;
    Bytes suites = {}; // as for TlsDetails, or empty for all
};

class TlsDetails;

// What sessions have in common: who we are, and whom we trust. It outlives them.
class Tls {
  public:
    // For connections to servers. Without `ca` any server is taken: only to ask for the CA, whose fingerprint
    // is known. Without an identity no certificate is shown.
    static Result<std::unique_ptr<Tls>> for_client(const std::string &ca, const Identity *identity);
    // For a server whose clients must have certificates of `ca`.
    static Result<std::unique_ptr<Tls>> for_server(const std::string &ca, const Identity &identity);
    // The same, but clients need no certificate. The caller must judge `Stream::peer_certificate`.
    static Result<std::unique_ptr<Tls>> for_api_server(const std::string &ca, const Identity &identity);
    // For one connection. An error of `open` with the cause `untrusted_certificate` names the remedy.
    static Result<std::unique_ptr<Tls>> for_outside(const OutsideOptions &options);
    ~Tls();

    // Only after `for_outside`.
    const TlsDetails &details() const;

    // Whether a server keeps a connection that it has just accepted. See `HandshakeGate`.
    bool admits(async::Loop &loop, const Socket &socket);

    // The handshake. `server_name` is what the peer's certificate must say, for a client.
    async::Task<Result<std::unique_ptr<Stream>>> open(async::Loop &loop, Socket socket,
                                                      std::string server_name);

  private:
    struct State;
    struct Context;
    class Session;
    Tls();
    static Result<std::unique_ptr<Tls>> make(const std::string &ca, const Identity *identity, bool server);
    std::shared_ptr<State> state_;
};

// A P-256 key, PEM. `request` is a request for a certificate for "O=group, CN=name".
struct KeyRequest {
    std::string key;
    std::string request;
};
Result<KeyRequest> request_certificate(std::string_view group, std::string_view name);

} // namespace kube32::net
