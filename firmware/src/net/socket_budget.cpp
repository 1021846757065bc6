// Which connection is closed for a new one.
#include "kube32/net/socket_budget.hpp"

#include "socket_calls.hpp"

#include "kube32/base/memory.hpp"

namespace kube32::net {

namespace {

// A client that was idle for less is probably about to send, and would lose that request.
constexpr uint64_t evictable_after_ms = 1000;

} // namespace

size_t SocketBudget::count(std::optional<Owner> owner) {
    size_t found = 0;
    connections_.each(
        [&](async::Waiter &entry) { found += !owner || static_cast<Connection &>(entry).owner == *owner; });
    return found;
}

// Closes the owner's connection that has been idle longest.
bool SocketBudget::evict(Owner owner) {
    Connection *oldest = nullptr;
    connections_.each([&](async::Waiter &entry) {
        auto &connection = static_cast<Connection &>(entry);
        if (connection.owner == owner && connection.idle_since_ms &&
            (oldest == nullptr || *connection.idle_since_ms < *oldest->idle_since_ms)) {
            oldest = &connection;
        }
    });
    if (oldest == nullptr || loop_.now_ms() - *oldest->idle_since_ms < evictable_after_ms) {
        return false;
    }
    oldest->owner = Owner::evicted;
    socket_hang_up(oldest->socket);
    return true;
}

bool SocketBudget::admits() {
    // While memory is short, clients come in one at a time: somebody must be able to delete objects.
    if (count(std::nullopt) < total_ &&
        (memory::has_room(memory::Work::keeps, 0) || count(Owner::unknown) == 0)) {
        return true;
    }
    if (!evict(Owner::unknown) && !evict(Owner::user) && count(Owner::node) > total_ - users_) {
        evict(Owner::node);
    }
    return false;
}

bool SocketBudget::assign(Connection &connection, Owner owner) {
    // A node also passes on requests of its pods, without its own credential.
    const bool changes =
        connection.owner == Owner::unknown || (connection.owner == Owner::user && owner == Owner::node);
    if (!changes) {
        return true;
    }
    if (owner == Owner::user && count(Owner::user) >= users_ && !evict(Owner::user)) {
        return false;
    }
    connection.owner = owner;
    return true;
}

} // namespace kube32::net
