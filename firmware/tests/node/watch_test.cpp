// A watch on a node that is short of memory.
#include "kube32/client/watch.hpp"
#include "kube32/platform/heap.hpp"

#include "../testing.hpp"
#include "lone_node.hpp"

TEST_CASE("a watch backs off from an event that does not fit in memory, and lists again") {
    using namespace kube32;
    kubelet::testing::World world;
    if (heap::use().allocated == 0) { // under a sanitizer the heap has no limit
        return;
    }
    struct Idle final : client::Watcher {
        void changed(const client::ObjectPtr &, const client::ObjectPtr &) override {}
    } watcher;
    std::vector<uint64_t> asked_ms;
    world.server.says = [&](auto, std::string_view target) {
        const heap::OffBoard server;
        CHECK(target.find("sendInitialEvents") != target.npos);
        std::string body = R"({"type":"BOOKMARK","object":{"metadata":{"resourceVersion":"7",)"
                           R"("annotations":{"k8s.io/initial-events-end":"true"}}}})"
                           "\n";
        body = (asked_ms.empty() ? body : "") + R"({"type":"ADDED","object":)" + std::string(1 << 20, ' ');
        asked_ms.push_back(world.loop.now_ms());
        return kubelet::testing::ApiServer::Answer{200, std::move(body)};
    };
    client::Watch watch(world.loop, world.api, "/pods", watcher);
    const auto test = [&]() -> async::Task<void> {
        async::Tasks tasks(world.loop);
        tasks.spawn(watch.run());
        while (asked_ms.size() < 3) {
            co_await world.loop.sleep(20);
        }
    };
    heap::limit(heap::use().live + (1 << 19));
    world.loop.run(test());
    heap::limit(heap::unlimited);
    CHECK(asked_ms[1] - asked_ms[0] >= 1000);
    CHECK(asked_ms[2] - asked_ms[1] >= 2000);
}

TEST_CASE("the summary of an event has only its identity, wherever its pieces end") {
    const std::string_view event =
        R"({"type":"MODIFIED","object":{"kind":"Pod","metadata":{"annotations":{"name":"a\\\"},\\"},"name":"big",)"
        R"("ownerReferences":[{"uid":"x"},[]],"uid":"u","deletionGracePeriodSeconds":3,"generation":1},)"
        R"("status":{"ready":true},"spec":{"name":"b"}}})";
    for (size_t cut = 0; cut <= event.size(); cut++) {
        kube32::client::EventSummary summary;
        summary.append(event.substr(0, cut));
        summary.append(event.substr(cut));
        CHECK(summary.text() == R"({"type":"MODIFIED","object":{"metadata":{"name":"big","uid":"u",)"
                                R"("deletionGracePeriodSeconds":3},"status":{}}})");
    }
}

TEST_CASE("where connections are scarce, the watch leaves the idle one to requests") {
    using namespace kube32;
    async::Loop loop;
    kubelet::testing::ApiServer server(loop);
    net::Place place = server.place();
    place.reuse_wait_ms = 1'000'000; // so a request without an idle connection times out
    client::Api api(loop, place, "", "test");
    const auto test = [&]() -> async::Task<void> {
        net::Place at_once = place;
        at_once.reuse_wait_ms = 0;
        client::Api join(loop, at_once, "", "test");
        const client::Answer joined = co_await join.get("/");
        REQUIRE(joined.ok());
        api.take_connections(join);
        const auto watch = co_await api.open("GET", "/", {}, {}, client::Api::Lane::watch);
        REQUIRE(bool(watch));
        const client::Answer request = co_await api.get("/");
        CHECK(request.ok());
    };
    loop.run(test());
}
