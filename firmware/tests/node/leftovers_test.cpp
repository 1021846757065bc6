// What a node remembers of deleted pods must own no heap blocks: they would fragment a board's heap.
#include "lone_node.hpp"

#include "kube32/platform/heap.hpp"

#include "../testing.hpp"

using namespace kube32;
using namespace kube32::kubelet;
using kubelet::testing::LoneNode;
using kubelet::testing::World;

TEST_CASE("an unloaded module and a destroyed publisher leave no heap blocks") {
    World world;
    LoneNode node(world);
    const client::ObjectPtr first = world.pod("counter");
    const client::ObjectPtr second = world.pod("echo");
    world.loop.run(world.load(first));
    world.loaded.clear();
    const size_t before = heap::use().blocks;
    world.loop.run(world.load(second));
    world.loop.run(world.load(second));
    CHECK(world.loaded[0] != nullptr);
    CHECK(world.loaded[0] == world.loaded[1]);
    world.loaded.clear();
    {
        const PublisherPtr publisher = node.publisher("b", "u");
        CHECK(publisher == node.publisher("b", "u"));
        CHECK(publisher != node.publisher("b", "v"));
    }
    CHECK(heap::use().blocks == before);
}

TEST_CASE("written Events leave no heap blocks, and a repeated one is patched under its name") {
    World world;
    LoneNode node(world);
    size_t patches = 0;
    world.server.says = [&](std::string_view method, std::string_view target) {
        patches += method == "PATCH" && target.starts_with("/api/v1/namespaces/b/events/a.");
        return kubelet::testing::ApiServer::Answer();
    };
    const auto tell = [&](int pod) {
        node.events.tell(*world.pod("echo", std::to_string(pod)), "", events::Started, "c");
        world.loop.run(node.events.written());
    };
    tell(0);
    tell(0);
    const size_t before = heap::use().blocks;
    for (int pod = 1; pod <= 40; pod++) {
        tell(pod);
    }
    CHECK(heap::use().blocks == before);
    CHECK(patches == 1);
    tell(40);
    tell(0); // forgotten by now
    CHECK(patches == 2);
}
