// A name is free for the next pod when the last one has left, however that came to its end.
#include "../../src/kubelet/roster.hpp"
#include "lone_node.hpp"

#include "../testing.hpp"

using namespace kube32;
using namespace kube32::kubelet;
using kubelet::testing::LoneNode;
using kubelet::testing::World;

TEST_CASE("a pod that gave way to another copy leaves its name to the next one") {
    World world;
    LoneNode here(world);
    Roster roster(here.node, here.registry);
    const PodPtr pod = here.start(world.pod("counter"));
    const auto test = [&]() -> async::Task<void> {
        co_await LoneNode::has_begun(world.loop, pod);
        pod->give_up();
        roster.disown(pod);
        const auto wait = [](async::Signal &stopped) -> async::Task<void> { co_await stopped.wait(); };
        const bool is_free = co_await async::within(world.loop, 10000, wait(pod->stopped()));
        CHECK(is_free);
        CHECK(here.registry.find("b", "a") == nullptr);
    };
    world.loop.run(test());
}

TEST_CASE("a saved pod may resume offline once, unless its snapshot may have left the node") {
    World world;
    LoneNode here(world);
    const PodPtr pod = here.start(world.pod("counter"));
    const auto save = [&]() -> async::Task<void> {
        while (!pod->containers().front()->has_served()) {
            co_await world.loop.sleep(1);
        }
        const std::string lost = co_await pod->keep();
        CHECK(lost.empty());
    };
    world.loop.run(save());
    size_t expected = 0;
    SUBCASE("only saved") {
        expected = 1;
    }
    SUBCASE("held for a move after it was saved") {
        pod->hold_for({"move", "m"});
    }
    SUBCASE("a periodic checkpoint was taken") {
        pod->guard();
    }
    pod->mark_resumable();
    CHECK(PodWorker::resumable_in(world.folder.path, "node").size() == expected);
    CHECK(PodWorker::resumable_in(world.folder.path, "renamed").empty());
    const PodWorker after_restart(here.node, pod->pod());
    CHECK(PodWorker::resumable_in(world.folder.path, "node").empty());
}

TEST_CASE("the watch, a start and the probes release a pod's old version") {
    World world;
    LoneNode here(world);
    Roster roster(here.node, here.registry);
    here.node.roster = &roster;
    here.node.max_pods = 1;
    std::string text = world.pod("counter")->text();
    text.insert(text.find(R"("image")"), R"("livenessProbe":{"httpGet":{"port":80}},)");
    const std::string list = R"({"type":"ADDED","object":)" + text + "}\n" +
                             R"({"type":"BOOKMARK","object":{"metadata":{"resourceVersion":"1",)"
                             R"("annotations":{"k8s.io/initial-events-end":"true"}}}})" +
                             "\n";
    world.server.says = [&](auto, std::string_view target) -> kubelet::testing::ApiServer::Answer {
        if (target.find("sendInitialEvents") != target.npos) {
            return {200, list};
        }
        return {target.find("watch") != target.npos ? 0U : 200U};
    };
    const auto test = [&]() -> async::Task<void> {
        roster.begin();
        co_await roster.known.wait();
        const PodPtr pod = here.registry.find("b", "a");
        while (!pod->containers().front()->has_served()) {
            co_await world.loop.sleep(1);
        }
        const std::weak_ptr<const client::Object> old = pod->pod();
        pod->update(client::Object::read(text.replace(text.find(R"("1")"), 3, R"("2")")));
        CHECK(old.expired());
    };
    world.loop.run(test());
}
