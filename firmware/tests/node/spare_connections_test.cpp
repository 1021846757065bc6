// Idle connections give way when memory is short, except for one that saves the next handshake.
#include "kube32/net/client.hpp"
#include "kube32/net/server.hpp"
#include "kube32/platform/heap.hpp"

#include "../testing.hpp"

#include <vector>

using namespace kube32;
using namespace kube32::net;
using async::Loop;
using async::Task;

namespace {

constexpr uint32_t spare_needs_bytes = 200000;
constexpr uint64_t evictable_after_ms = 1100;

class EmptyResponses final : public Handler {
  public:
    Task<void> handle(Exchange &exchange) override { co_await exchange.answer(200, "text/plain", ""); }
};

// The heap blocks that live after two overlapping requests, and after one more with `free_bytes` of heap.
Task<void> count_blocks(Loop &loop, uint16_t port, size_t free_bytes, size_t &before, size_t &after) {
    Place place{"127.0.0.1", port, nullptr, ""};
    place.spare_needs_bytes = spare_needs_bytes;
    Client client(loop, place);
    {
        const auto first = co_await client.ask({});
        const auto second = co_await client.ask({});
        CHECK(bool(first));
        CHECK(bool(second));
    }
    co_await loop.sleep(20);
    before = heap::use().blocks;
    heap::limit(heap::use().live + free_bytes);
    {
        const auto third = co_await client.ask({});
        CHECK(bool(third));
    }
    heap::limit(heap::unlimited);
    co_await loop.sleep(20);
    after = heap::use().blocks;
}

bool client_frees_memory(size_t free_bytes) {
    Loop loop;
    EmptyResponses handler;
    Server server(loop, handler, nullptr);
    REQUIRE(!server.open("127.0.0.1", 0));
    size_t before = 0;
    size_t after = 0;
    loop.run(count_blocks(loop, server.port(), free_bytes, before, after));
    return after < before;
}

Task<void> check_spares_of_server(Loop &loop, Server &server) {
    std::vector<std::unique_ptr<TcpStream>> clients;
    for (int i = 0; i < 2; i++) {
        auto socket = co_await connect(loop, "127.0.0.1", server.port());
        REQUIRE(bool(socket));
        clients.push_back(std::make_unique<TcpStream>(loop, std::move(*socket)));
        co_await loop.sleep(20);
    }
    co_await loop.sleep(evictable_after_ms);
    server.close_spare();
    server.close_spare();
    const bool is_closed = co_await async::within(loop, 5000, clients[0]->readable());
    CHECK(is_closed);
    CHECK(clients[1]->is_quiet());
}

Task<void> ask_once(Client &client, bool &is_answered) {
    const auto response = co_await client.ask({});
    is_answered = bool(response);
}

Task<void> check_reservation(Loop &loop, uint16_t port) {
    Place place{"127.0.0.1", port, nullptr, ""};
    Client join(loop, place);
    bool is_answered = false;
    co_await ask_once(join, is_answered);
    place.reuse_wait_ms = 1'000'000;
    Client client(loop, place);
    client.take_connections(join);

    async::Waiter borrower;
    client.reserve_idle(borrower);
    is_answered = false;
    async::Tasks tasks(loop);
    tasks.spawn(ask_once(client, is_answered));
    co_await loop.sleep(100);
    CHECK(!is_answered);
    CHECK(client.has_idle());

    borrower.leave();
    while (!is_answered) { // NOLINT(bugprone-infinite-loop): the spawned task sets it
        co_await loop.sleep(5);
    }
}

} // namespace

TEST_CASE("a client closes its second idle connection only when memory is short") {
    CHECK(!client_frees_memory(2 * size_t(spare_needs_bytes)));
    if (heap::use().allocated != 0) { // under a sanitizer the heap has no limit
        CHECK(client_frees_memory(spare_needs_bytes / 2));
    }
}

TEST_CASE("a server closes a spare idle connection and keeps the last one") {
    Loop loop;
    EmptyResponses handler;
    Server server(loop, handler, nullptr);
    REQUIRE(!server.open("127.0.0.1", 0));
    loop.run(check_spares_of_server(loop, server));
}

TEST_CASE("a request leaves a reserved connection to its borrower") {
    Loop loop;
    EmptyResponses handler;
    Server server(loop, handler, nullptr);
    REQUIRE(!server.open("127.0.0.1", 0));
    loop.run(check_reservation(loop, server.port()));
}
