// Journal: what a restart finds, when, and what happens when the store is full or the flash fails.
#include "keys.hpp"
#include "worlds.hpp"

#include <thread>

using namespace kube32;
using namespace kube32::tests;

namespace {

std::string numbered(uint64_t n) {
    std::string text;
    Field(n).append_to(text);
    return text;
}

std::string with_status(std::string_view phase) {
    return R"({"metadata":{"name":"x"},"status":{"phase":")" + std::string(phase) + "\"}}";
}

std::string config(size_t size, uint64_t n = 0) {
    return R"({"metadata":{"name":"x"},"n":)" + numbered(n) + R"(,"data":")" + std::string(size, 'x') + "\"}";
}

std::string name(uint64_t n) {
    return "/registry/configmaps/d/c" + numbered(n);
}

std::string stored_value(World &world, std::string_view key) {
    const EntryPtr found = world.store().get(key);
    return std::string(found == nullptr ? std::string_view() : found->value);
}

// Fills a world until it refuses; how many objects it took.
uint64_t fill(World &world) {
    for (uint64_t n = 0;; n++) {
        const auto result = world.store().put(name(n), config(50'000));
        if (!result) {
            CHECK(result.error().kind() == ErrorKind::full);
            return n;
        }
    }
}

} // namespace

TEST_CASE("a user's write is durable before the answer, a controller's within a second") {
    World world;
    const uint64_t first = world.put(pod_key, with_status("Pending"));
    CHECK(world.stored(pod_key) == first);
    const uint64_t second = world.put(pod_key, with_status("Running"), true);
    world.later(500);
    CHECK(world.stored(pod_key) == first);
    world.later(500);
    CHECK(world.stored(pod_key) == second);
}

TEST_CASE("pending writes of a key become one, and none where it is as it was") {
    World world;
    world.put(pod_key, with_status("Pending"));
    const uint64_t programmed = world.flash.programmed;
    for (uint64_t n = 0; n < 50; n++) {
        world.put(pod_key, with_status(numbered(n)), true);
    }
    world.put(pod_key, with_status("Pending"), true);
    world.later(1000);
    CHECK(world.flash.programmed == programmed);
    for (uint64_t n = 0; n < 50; n++) {
        world.put(pod_key, with_status(numbered(n)), true);
    }
    world.later(1000);
    CHECK(world.flash.programmed - programmed < 600);
    CHECK(world.boot().get(pod_key)->value == stored_value(world, pod_key));
}

TEST_CASE("an answered write keeps its revision also where it changes something back") {
    World world;
    world.put(pod_key, with_status("Pending"));
    world.put(pod_key, with_status("Running"), true);
    const uint64_t answered = world.put(pod_key, with_status("Pending"));
    CHECK(world.boot().get(pod_key)->revision == answered);
}

TEST_CASE("heartbeats are flushed at most every ten minutes") {
    World world;
    const auto beat = [](uint64_t n) { return R"({"metadata":{},"status":{"t":)" + numbered(n) + "}}"; };
    world.put(node_key, beat(0));
    int flushed = 0;
    for (uint64_t n = 1; n <= 360; n++) { // an hour, every 10 s
        const uint64_t before = world.flash.programmed;
        world.clock.now += 10'000;
        world.put(node_key, beat(n), true);
        REQUIRE(!world.journal().flush_due());
        flushed += world.flash.programmed != before ? 1 : 0;
    }
    CHECK(flushed == 6);
}

TEST_CASE("a write that nobody waits for does not touch the flash, and a Lease never does") {
    World world;
    world.put(pod_key, with_status("Pending"));
    const int syncs = world.flash.syncs;
    for (uint64_t n = 0; n < 100; n++) {
        world.put("/registry/leases/d/l", config(1, n), true);
        world.put(pod_key, with_status(numbered(n)), true);
    }
    CHECK(world.flash.syncs == syncs);
    world.later(3'600'000);
    CHECK(world.boot().get("/registry/leases/d/l") == nullptr);
}

TEST_CASE("revisions never go back, whatever was written last") {
    World world;
    uint64_t last = 0;
    for (int boots = 0; boots < 5; boots++) {
        for (uint64_t n = 0; n < 3'000; n++) {
            const uint64_t revision = world.put("/registry/leases/d/l", config(1, last + n), true);
            CHECK(revision > last);
            last = revision;
            CHECK(revision < world.journal().reserved());
        }
        world.boot();
        CHECK(world.store().revision() > last);
    }
}

TEST_CASE("a full store refuses what is new, names the biggest, and takes what shrinks") {
    World world;
    world.put("/registry/configmaps/d/big", config(55'000));
    const uint64_t count = fill(world);
    const auto refused = world.store().put(name(count), config(50'000));
    const std::string text(refused.error().text());
    CHECK(text.find(": the store is full: ") != std::string::npos);
    CHECK(text.find(" the largest keys are /registry/configmaps/d/big (55") != std::string::npos);
    uint64_t grown = 0; // until a large growth by a user is refused
    while (world.store().put(name(grown), config(60'000))) {
        grown++;
    }
    CHECK(stored_value(world, name(grown)).size() < 51'000);
    // Small growths, and those by controllers, have a reserve.
    CHECK(bool(world.store().put_extended(name(grown), config(60'000), {}, true)));
    CHECK(bool(world.store().put(name(grown + 1), config(50'900))));
    const auto created = world.store().put_extended(name(count), config(50'000), {}, true);
    CHECK(created.error().kind() == ErrorKind::full);
    CHECK(bool(world.store().remove("/registry/configmaps/d/big", {}, false)));
    for (uint64_t n = 0; n < count; n++) {
        CHECK(bool(world.store().remove(name(n), {}, false)));
    }
    CHECK(world.boot().count("/registry/") == 0);
    CHECK(bool(world.store().put(name(0), config(50'000))));
}

TEST_CASE("a write that fails leaves everything as it was, and the store takes no more") {
    World world;
    world.put(name(0), config(1));
    world.put(name(2), config(1));
    Heard heard;
    world.store().subscribe("/registry/", heard);
    world.flash.broken = true;
    for (int turn = 0; turn < 2; turn++) {
        const auto changed = world.store().put(name(0), config(2));
        const auto made = world.store().put(name(1), config(2));
        const auto removed = world.store().remove(name(2), {}, false);
        const auto lease = world.store().put("/registry/leases/d/l", config(1));
        for (const auto *result : {&changed, &made, &removed, &lease}) {
            REQUIRE(!*result);
            CHECK(result->error().kind() == ErrorKind::io);
            CHECK(result->error().text().find("accepts no more writes: journal.img: Input/output error") !=
                  std::string_view::npos);
        }
        world.flash.broken = false; // as a disk that says afterwards that all is well
    }
    CHECK(world.store().count("/registry/") == 2);
    CHECK(world.store().get(name(0))->value.size() == world.store().get(name(2))->value.size());
    CHECK(heard.changes.empty());
}

TEST_CASE("a record that rots is written again from memory, while other threads write") {
    World world;
    const uint64_t kept = world.put(name(9), config(500));
    const std::string value = stored_value(world, name(9));
    const std::string_view image = as_text(world.flash.inner.image());
    world.flash.inner.content()[image.find(value)] ^= 1;
    std::vector<std::thread> threads;
    for (uint64_t thread = 0; thread < 2; thread++) {
        threads.emplace_back([&world, thread] {
            for (uint64_t n = 0; n < 150; n++) {
                CHECK(bool(world.store().put(name(thread), config(30'000, n))));
            }
        });
    }
    for (std::thread &thread : threads) {
        thread.join();
    }
    CHECK(world.flash.programmed > limits::journal_bytes); // once around
    CHECK(world.stored(name(9)) == kept);
}

TEST_CASE("a record whose key rots is written again from memory too") {
    World world;
    const uint64_t kept = world.put(name(9), config(500));
    const std::string value = stored_value(world, name(9));
    const std::string_view image = as_text(world.flash.inner.image());
    world.flash.inner.content()[image.find(value) - 1] ^= 1; // the key's last letter
    for (uint64_t n = 0; n < 300; n++) {
        world.put(name(n % 2), config(30'000, n));
    }
    CHECK(world.flash.programmed > limits::journal_bytes); // once around
    CHECK(world.stored(name(9)) == kept);
    CHECK(world.stored(name(8)) == 0);
}

TEST_CASE("what a restart cannot use is left out and said") {
    World world;
    auto log = FlashLog::open(world.flash, Journal::options(world.flash.geometry()));
    REQUIRE(bool(log));
    const LogWrite writes[] = {
        {name(1), "{", 5}, {name(2), R"({"metadata":[]})", 6}, {name(3), R"({"metadata":{}})", 7}};
    REQUIRE(!log->commit(writes));
    CHECK(world.boot().count("/registry/") == 1);
    CHECK(world.journal().faults() ==
          std::vector<std::string>{"the record of b'" + name(1) + "' is not a valid object",
                                   "the record of b'" + name(2) + "' is not a valid object"});
}

TEST_CASE("random work: a restart finds every write that was answered") {
    for (uint64_t seed = 0; seed < 20; seed++) {
        CAPTURE(seed);
        Random random(seed);
        World world;
        for (int step = 0; step < 150; step++) {
            const std::string key = name(random.below(6));
            const bool agent = random.below(3) == 0;
            if (random.below(4) != 0) {
                world.put(key, config(random.below(400), random.below(9)), agent);
            } else if (world.store().get(key) != nullptr) {
                CHECK(bool(world.store().remove(key, {}, agent)));
            }
            if (random.below(20) == 0) {
                world.later(1000);
                const std::vector<EntryPtr> before = world.store().scan("/registry/");
                world.boot();
                const std::vector<EntryPtr> after = world.store().scan("/registry/");
                REQUIRE(before.size() == after.size());
                for (size_t i = 0; i < before.size(); i++) {
                    CHECK(before[i]->key == after[i]->key);
                    // One that is as the log says it already is keeps that revision there.
                    CHECK(before[i]->revision >= after[i]->revision);
                }
            }
        }
    }
}
