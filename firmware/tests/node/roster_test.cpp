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
