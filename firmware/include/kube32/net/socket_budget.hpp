// The sockets that the API server's listeners share. Users get a part of them, so that they cannot keep
// nodes from renewing their Leases.
#pragma once

#include "kube32/async/loop.hpp"

#include <optional>

namespace kube32::net {

class SocketBudget {
  public:
    // Whom a connection is counted for; known after its first request.
    enum class Owner : uint8_t { unknown, user, node, local, evicted };

    struct Connection final : async::Waiter {
        SocketBudget *budget = nullptr;
        int socket = -1;
        Owner owner = Owner::unknown;
        std::optional<uint64_t> idle_since_ms; // while it waits for the head of a request
    };

    SocketBudget(async::Loop &loop, size_t total, size_t users) : loop_(loop), total_(total), users_(users) {}

    // Whether another connection may be accepted now. If not, an idle one is closed for the next attempt.
    bool admits();
    // Counts a connection until it is destroyed.
    void add(Connection &connection) {
        connection.budget = this;
        connections_.add(connection);
    }
    // False if users have their share, and none of their connections is idle.
    bool assign(Connection &connection, Owner owner);

  private:
    size_t count(std::optional<Owner> owner);
    bool evict(Owner owner);

    async::Loop &loop_;
    const size_t total_;
    const size_t users_;
    async::Waiters connections_;
};

} // namespace kube32::net
