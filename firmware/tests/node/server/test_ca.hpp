// Certificates for tests of TLS.
#pragma once

#include "../../testing.hpp"

#include "kube32/api/identity/pki.hpp"
#include "kube32/net/tls.hpp"

namespace kube32::tests {

// Creates a CA, and a serving certificate of it for the name "server".
inline async::Task<void> create_ca(async::Loop &loop, std::string file, std::string &ca,
                                   net::Identity &server) {
    api::Authority authority(loop);
    const Error error = co_await authority.open(std::move(file));
    const auto key = co_await api::generate_key_pair(loop);
    REQUIRE((!error && key));
    api::Subject subject;
    subject.user = "server";
    subject.hosts.push("server");
    const auto issued = co_await authority.issue(key->public_key, subject);
    REQUIRE(bool(issued));
    ca = authority.pem();
    server.certificate = issued->pem;
    server.key = key->private_pem;
}

} // namespace kube32::tests
