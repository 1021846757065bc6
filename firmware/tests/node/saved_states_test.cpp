// Saved state whose file cannot be read.
#include "../../src/kubelet/saved_states.hpp"

#include "../testing.hpp"
#include "lone_node.hpp"

TEST_CASE("a save after a failed read keeps the state's generation") {
    using namespace kube32;
    kubelet::testing::World world;
    const client::ObjectPtr pod = world.pod("counter");
    const std::string folder = world.folder.path + "/state";
    async::Signal on_listing(world.loop);
    kubelet::SavedStates states(world.loop, folder, on_listing);
    kubelet::CarriedState state;
    state.generation = 4;
    state.node = "other";
    state.value = "old";
    REQUIRE(states.restore(*pod, state, "node") == 0);
    std::filesystem::resize_file(*std::filesystem::directory_iterator(folder),
                                 0); // as it reads without memory
    REQUIRE(states.load(*pod, state) == abi::K32_ERR_IO);

    CHECK(states.save(*pod, as_bytes("new")) == 0);
    CHECK(states.load(*pod, state) == 0);
    CHECK(state.value == "new");
    CHECK(state.generation == 5);
    CHECK(states.listing().ends_with("/5\"]"));
}
