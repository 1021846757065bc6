#include "../../worlds.hpp"

#include "kube32/api/cluster.hpp"
#include "kube32/storage/watch_hub.hpp"

using namespace kube32;

namespace {

// Selects the pods whose "n" is not 0.
struct PodWatch final : WatchStream {
    explicit PodWatch(WatchHub &hub) : WatchStream(hub, "/registry/pods/a/") {}
    bool matches(const EntryPtr &entry) const override { return bool(api::value_of(entry)["n"]); }
    void wake() override {}
    Value drain() {
        Value seen;
        for (Event event = next(); event.entry != nullptr; event = next()) {
            seen.push(cat(std::string(1, "AMD"[int(event.type)]), api::value_of(event.entry)["n"]));
        }
        return seen;
    }
};

uint64_t put_pod(tests::World &world, uint64_t n, size_t padding = 0) {
    return world.put("/registry/pods/a/p", make_json("{n:$,pad:$}", n, std::string(padding, 'x')).dump());
}

} // namespace

TEST_CASE("an object enters and leaves a watch with its selector") {
    tests::World world;
    WatchHub hub(world.store());
    put_pod(world, 1);
    PodWatch watch(hub);
    CHECK(watch.begin_with_objects() == 1);
    for (const uint64_t n : {2, 0, 3}) {
        put_pod(world, n);
    }
    world.put("/registry/pods/ab/p", R"({"n":9})");
    CHECK(bool(world.store().remove("/registry/pods/a/p", std::nullopt, false)));
    CHECK(join(watch.drain(), " ") == "A1 M2 D2 A3 D3");
}

TEST_CASE("a slow watch catches up from the ring, or ends without a gap") {
    const uint64_t most = limits::watch_stream_buffer_events + limits::watch_ring_events;
    for (const uint64_t writes : {most, most + 1}) {
        tests::World world;
        WatchHub hub(world.store());
        PodWatch watch(hub);
        watch.begin_with_objects();
        for (uint64_t n = 1; n <= writes; n++) {
            put_pod(world, n);
        }
        const Value seen = watch.drain();
        CHECK(watch.has_overflowed() == (writes > most));
        CHECK(seen.size() == (writes > most ? limits::watch_stream_buffer_events : most));
        CHECK(seen.item(seen.size() - 1).equals(cat("M", seen.size())));
    }
}

TEST_CASE("a stalled watch pins only two versions of a large object") {
    tests::World world;
    WatchHub hub(world.store());
    PodWatch watch(hub);
    watch.begin_with_objects();
    for (uint64_t n = 1; n <= 5; n++) {
        put_pod(world, n, 60000);
    }
    CHECK(join(watch.drain(), " ") == "A1 M2");
    CHECK(watch.has_overflowed());
}

TEST_CASE("a watch resumes neither from the future nor from before a restart") {
    tests::World world;
    const uint64_t before = put_pod(world, 1);
    WatchHub hub(world.boot());
    const uint64_t after = put_pod(world, 2);
    PodWatch watch(hub);
    CHECK(!watch.resume(before));
    CHECK(!watch.resume(after + 1));
    CHECK(watch.resume(after - 1));
    CHECK(join(watch.drain(), " ") == "M2");
}
