// What a node concludes from the renewals of its Lease.
#include "../../src/kubelet/lease.hpp"

#include "../testing.hpp"
#include "lone_node.hpp"

TEST_CASE("a node reconnects if a request hangs while its Lease is renewed") {
    using namespace kube32;
    kubelet::testing::World world;
    world.server.says = [](std::string_view method, std::string_view) {
        return kubelet::testing::ApiServer::Answer{method == "GET" ? 0U : 200U, "{}"};
    };
    struct Counts final : kubelet::Lease::Listener {
        void stale(bool) override {}
        void renewed() override { renewals++; }
        void recovered() override { reconnects++; }
        int renewals = 0, reconnects = 0;
    } counts;
    kubelet::Lease lease(world.loop, world.api, "node", counts);
    const auto hang = [&]() -> async::Task<void> { co_await world.api.open("GET", "/data"); };
    const auto test = [&]() -> async::Task<void> {
        async::Tasks tasks(world.loop);
        tasks.spawn(hang());
        tasks.spawn(lease.keep());
        while (counts.renewals < 3) {
            co_await world.loop.sleep(20);
        }
    };
    world.loop.run(test());
    CHECK(counts.reconnects == 1);
}
