// A body that ends early is a bad request, and neither too large nor an internal error.
#include "../../fuzz/memory_stream.hpp"
#include "../../src/kubelet/endpoints.hpp"
#include "lone_node.hpp"

#include "../testing.hpp"

using namespace kube32;

TEST_CASE("the kubelet refuses a truncated body as a bad request") {
    kubelet::testing::World world;
    kubelet::testing::LoneNode here(world);
    kubelet::Roster roster(here.node, here.registry);
    kubelet::Endpoints endpoints(here.node, here.registry, roster, here.services, "proof", "key");
    net::Server server(world.loop, endpoints, nullptr);
    const auto post = [&](const std::string &target, size_t announced_bytes) {
        const std::string text = "POST " + target + " HTTP/1.1\r\nAuthorization: Bearer proof\r\n" +
                                 "Content-Length: " + std::to_string(announced_bytes) + "\r\n\r\nabc";
        fuzz::MemoryStream client(text, text.size());
        net::Reader reader(client, 4096);
        const auto serve = [&]() -> async::Task<void> {
            const bool stays_open = co_await server.serve_one(client, reader);
            CHECK(!stays_open);
        };
        world.loop.run(serve());
        return client.written;
    };
    for (const char *target : {"/events/default/topic", "/hardware/keys"}) {
        CHECK(post(target, 10).starts_with("HTTP/1.1 400"));
    }
    CHECK(post("/events/default/topic", limits::pod_payload_bytes + 1).starts_with("HTTP/1.1 413"));
}
