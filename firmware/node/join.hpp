// How a node becomes one of a cluster's: it proves itself once, and gets certificate and token of its own.
#pragma once

#include "machine.hpp"
#include "options.hpp"

#include "kube32/client/api.hpp"

namespace kube32::node {

struct Credentials {
    net::Identity serving; // with which the API server is answered
    std::string ca;
    std::string token;
    std::string proof; // without TLS: what the API server proves itself with
};

// What the join shares with the kubelet, because a TLS handshake pauses a chip's pods.
struct Uplink {
    // Creates `tls`, once: all CAs that match a node's options are the same.
    Error trust(const std::string &ca);

    std::unique_ptr<net::Tls> tls;
    std::optional<client::Api> join_api; // after a join over TLS, holds its idle connection
};

// Joins by `options`. What it gets is kept in the data folder, and proves the next time that the name is
// ours. An unset clock is set from the server's response.
async::Task<Error> join(async::Loop &loop, const Options &options, Machine &machine, Uplink &uplink,
                        Credentials &into);

// Those of the last join, without `serving`. Nothing if that was with another cluster.
std::optional<Credentials> stored_credentials(const Options &options);

} // namespace kube32::node
