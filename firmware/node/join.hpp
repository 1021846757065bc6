// How a node becomes one of a cluster's: it proves itself once, and gets certificate and token of its own.
#pragma once

#include "options.hpp"

namespace kube32::node {

struct Credentials {
    net::Identity serving; // with which the API server is answered
    std::string ca;
    std::string token;
    std::string proof; // without TLS: what the API server proves itself with
};

// Joins by `options`. What it gets is kept in the data folder, and proves the next time that the name is
// ours.
async::Task<Error> join(async::Loop &loop, const Options &options, Credentials &into);

// Those of the last join, without `serving`. Nothing if that was with another cluster.
std::optional<Credentials> stored_credentials(const Options &options);

} // namespace kube32::node
