// Connections in memory, between the API server and the kubelet of one board. They need neither a socket nor
// TLS.
#pragma once

#include "kube32/net/stream.hpp"

namespace kube32::net {

class Server;

// Where a client finds a server of the same program. It outlives both.
struct PipePort {
    std::string_view client_name{}; // what the server sees as the client's authenticated name
    Server *server = nullptr;       // set while one listens
};

Result<std::unique_ptr<Stream>> connect(async::Loop &loop, const PipePort &port);

} // namespace kube32::net
