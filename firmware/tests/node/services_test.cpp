// A node's ways to Services over its restarts, and the port for programs on its machine.
#include "lone_node.hpp"

#include "../testing.hpp"

#include "kube32/net/client.hpp"

using namespace kube32;
using namespace kube32::kubelet;
using kubelet::testing::LoneNode;
using kubelet::testing::World;

namespace {

uint16_t free_port(async::Loop &loop) {
    net::Listener listener(loop);
    REQUIRE(!listener.open("127.0.0.1", 0));
    return listener.port();
}

struct Answer {
    uint32_t status = 0;
    std::string text;
};

async::Task<Answer> ask(async::Loop &loop, uint16_t port, std::string_view target, std::string_view name,
                        std::string_view value) {
    net::Client client(loop, {"127.0.0.1", port, nullptr, ""});
    const net::Header headers[] = {{name, value}};
    net::Client::Request request;
    request.target = target;
    request.headers = headers;
    auto response = co_await client.ask(request);
    Answer answer;
    if (response) {
        answer.status = response->head.status;
        co_await response->read_all(answer.text, 4096);
    }
    co_return answer;
}

} // namespace

TEST_CASE("a node that starts again listens before the control plane has sent a route table") {
    World world;
    const uint16_t port = free_port(world.loop);
    const std::string table =
        R"({"ingresses":[],"services":[{"namespace":"b","name":"s","ports":[{"port":80,"nodePort":)" +
        std::to_string(port) + R"(,"endpoints":[{"pod":"a","node":"node"}]}]}]})";
    {
        LoneNode before(world);
        before.services.resume();
        CHECK(before.services.table().node_ports().empty());
        REQUIRE(!before.services.take_routes(table));
        before.services.close();
    }
    LoneNode after(world);
    const PodPtr pod = after.start(world.pod("counter"));
    after.services.resume();
    const auto test = [&]() -> async::Task<void> {
        co_await LoneNode::has_begun(world.loop, pod);
        const Answer answer = co_await ask(world.loop, port, "/", "Accept", "*/*");
        CHECK(answer.status == 200);
    };
    world.loop.run(test());
}

TEST_CASE("a request for a pod of a node that starts waits there, and asks the API server only if the pod "
          "has left") {
    World world;
    size_t forwarded = 0;
    world.server.says = [&forwarded](std::string_view, std::string_view target) {
        forwarded += target.find("/proxy") != std::string_view::npos;
        return kubelet::testing::ApiServer::Answer();
    };
    const uint16_t port = free_port(world.loop);
    LoneNode here(world);
    REQUIRE(!here.services.take_routes(
        R"({"ingresses":[],"services":[{"namespace":"b","name":"s","ports":[{"port":80,"nodePort":)" +
        std::to_string(port) + R"(,"endpoints":[{"pod":"a","node":"node"}]}]}]})"));
    PodPtr pod;
    const auto start_later = [&]() -> async::Task<void> {
        while (here.services.forwarder().waiting() == 0 && forwarded == 0) {
            co_await world.loop.sleep(1);
        }
        pod = here.start(world.pod("counter"));
    };
    const auto test = [&]() -> async::Task<void> {
        async::Tasks tasks(world.loop);
        tasks.spawn(start_later());
        Answer answer = co_await ask(world.loop, port, "/", "Accept", "*/*");
        CHECK(answer.status == 200);
        CHECK(forwarded == 0);

        here.registry.drop(pod);
        here.registry.has_resumed = true;
        answer = co_await ask(world.loop, port, "/", "Accept", "*/*");
        CHECK(answer.status == 503);
        CHECK(forwarded == 0);

        here.registry.is_listed = true;
        answer = co_await ask(world.loop, port, "/", "Accept", "*/*");
        CHECK(forwarded == 1);
    };
    world.loop.run(test());
}

TEST_CASE("the pod port is for pods by name, and not for web pages from elsewhere") {
    World world;
    LoneNode here(world);
    const PodPtr pod = here.start(world.pod("counter"));
    REQUIRE(!here.services.open_pod_port(0));
    const uint16_t port = here.services.listeners().pod_port();
    const auto test = [&]() -> async::Task<void> {
        co_await LoneNode::has_begun(world.loop, pod);
        Answer answer = co_await ask(world.loop, port, "/", "X-Kube32-Pod", "b/a");
        CHECK(answer.status == 200);
        answer = co_await ask(world.loop, port, "/", "Accept", "*/*"); // the only pod
        CHECK(answer.status == 200);
        answer = co_await ask(world.loop, port, "/", "X-Kube32-Pod", "A/../b");
        CHECK(answer.status == 400);
        answer = co_await ask(world.loop, port, "/", "Origin", "http://evil.example");
        CHECK(answer.status == 403);
        answer = co_await ask(world.loop, port, "/", "Sec-Fetch-Site", "cross-site");
        CHECK(answer.status == 403);
        answer = co_await ask(world.loop, port, "/healthz", "X-Kube32-Pod", "b/a");
        CHECK(answer.text == "ok");
    };
    world.loop.run(test());
}
