// A kubelet without PSRAM closes its further TLS sessions while other work waits for their memory.
#include "../../../platform/common/profile.hpp"
#include "../../../src/net/work_ticket.hpp"
#include "../lone_node.hpp"
#include "test_ca.hpp"

namespace kube32::wanted_heap {
namespace {

// Stands for a handshake that waits for heap.
class Wanting {
  public:
    explicit Wanting(async::Loop &loop) : tasks_(loop) { tasks_.spawn(want(loop)); }

  private:
    static async::Task<void> want(async::Loop &loop) {
        while (true) {
            net::WorkTicket::want_heap(loop);
            co_await loop.sleep(1);
        }
    }
    async::Tasks tasks_;
};

// Whether the server keeps the connection after one more request.
async::Task<bool> is_kept(net::Client &client) {
    auto response = co_await client.ask({});
    REQUIRE(bool(response));
    std::string body;
    co_await response->read_all(body, 100);
    co_return response->head.keep;
}

async::Task<void> check_sessions(async::Loop &loop, net::Place place) {
    net::Client first(loop, place), second(loop, place);
    co_await is_kept(first);
    co_await is_kept(second);
    REQUIRE(platform::choose_profile("board")); // its one handshake gate cannot serve both ends
    const bool is_kept_with_heap = co_await is_kept(first);
    CHECK(is_kept_with_heap);

    const Wanting wanting(loop);
    bool is_first_kept = true;
    for (int tries = 0; tries < 100 && is_first_kept; tries++) {
        is_first_kept = co_await is_kept(first);
    }
    CHECK(!is_first_kept);
    co_await loop.sleep(20);
    const bool is_last_kept = co_await is_kept(second);
    CHECK(is_last_kept);
}

TEST_CASE("while heap is wanted, a server with small sessions closes all but its last") {
    async::Loop loop;
    const kubelet::testing::Folder folder;
    std::string ca;
    net::Identity identity;
    loop.run(tests::create_ca(loop, folder.path + "/ca.pem", ca, identity));
    const auto serving = net::Tls::for_api_server(ca, identity);
    const auto trusting = net::Tls::for_client(ca, nullptr);
    REQUIRE((serving && trusting));
    kubelet::testing::ApiServer handler(loop);
    net::Server server(loop, handler, serving->get());
    REQUIRE(!server.open("127.0.0.1", 0));
    loop.run(check_sessions(loop, {"127.0.0.1", server.port(), trusting->get(), "server"}));
    REQUIRE(platform::choose_profile("sim"));
}

} // namespace
} // namespace kube32::wanted_heap
