// The kubelet's /checkpoint endpoint.
#include "../../src/kubelet/endpoints.hpp"
#include "lone_node.hpp"

#include "kube32/net/client.hpp"

#include "../testing.hpp"

using namespace kube32;
using namespace kube32::kubelet;
using kubelet::testing::ApiServer;
using kubelet::testing::LoneNode;
using kubelet::testing::World;

namespace {

async::Task<void> save_pod(World &world) {
    LoneNode before_restart(world);
    const PodPtr pod = before_restart.start(world.pod("counter"));
    while (pod->containers().empty() || !pod->containers().front()->has_served()) {
        co_await world.loop.sleep(1);
    }
    const std::string lost = co_await pod->keep();
    CHECK(lost.empty());
}

async::Task<uint32_t> checkpoint_status(async::Loop &loop, uint16_t port, std::string timeout_ms) {
    net::Client client(loop, {"127.0.0.1", port, nullptr, ""});
    const net::Header proof{"Authorization", "Bearer proof"};
    const std::string target = "/checkpoint/b/a/c?timeoutMs=" + timeout_ms;
    net::Client::Request request;
    request.method = "POST";
    request.target = target;
    request.headers = {&proof, 1};
    const auto response = co_await client.ask(request);
    co_return response ? response->head.status : 0;
}

} // namespace

TEST_CASE("a snapshot of a restored pod waits for the acknowledgement of its start") {
    World world;
    world.loop.run(save_pod(world));
    world.server.says = [](auto, auto) { return ApiServer::Answer{503}; };
    LoneNode here(world);
    Roster roster(here.node, here.registry);
    Endpoints endpoints(here.node, here.registry, roster, here.services, "proof", "key");
    net::Server server(world.loop, endpoints, nullptr);
    REQUIRE(!server.open("127.0.0.1", 0));
    const PodPtr pod = here.start(world.pod("counter"));
    const auto test = [&]() -> async::Task<void> {
        co_await LoneNode::has_begun(world.loop, pod);
        const uint32_t impatient = co_await checkpoint_status(world.loop, server.port(), "1");
        CHECK(impatient == 409);
        world.server.says = [](auto, auto) { return ApiServer::Answer(); };
        const uint32_t patient = co_await checkpoint_status(world.loop, server.port(), "60000");
        CHECK(patient == 200);
    };
    world.loop.run(test());
}
