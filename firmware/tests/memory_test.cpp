// A heap that gives no more: what is asked is refused or done, never the program's end, and nothing is half
// done.
#include "worlds.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/platform/heap.hpp"
#include "kube32/wasm/module.hpp"

#include <algorithm>
#include <cstring>
#include <vector>

using namespace kube32;
using namespace kube32::tests;

namespace {

constexpr uint8_t module_bytes[] = {0x00, 0x61, 0x73, 0x6D, 1,    0,    0,    0,    // WebAssembly 1
                                    0x01, 5,    1,    0x60, 0,    1,    0x7F,       // one type: () -> (i32)
                                    0x03, 2,    1,    0,                            // one function
                                    0x05, 3,    1,    0,    1,                      // a page of memory
                                    0x07, 5,    1,    1,    'f',  0,    0,          // exported as f
                                    0x0A, 6,    1,    4,    0,    0x41, 7,    0x0B, // it gives 7
                                    0x0B, 7,    1,    0,    0x41, 0,    0x0B, 1,    'x'}; // one byte of data

constexpr std::string_view web = "/registry/pods/default/web";
constexpr std::string_view settings = "/registry/configmaps/default/settings";
constexpr std::string_view lease = "/registry/leases/default/web";

// Sets the reserve as a node does, as long as a test runs.
class Reserve {
  public:
    Reserve() { memory::set_reserve(limits::memory_reserve_bytes); }
    ~Reserve() {
        heap::limit(heap::unlimited);
        memory::set_reserve(0);
    }
};

// What a test keeps for itself is not the board's.
std::string kept(std::string_view text) {
    const heap::OffBoard machine;
    return std::string(text);
}

// A store in which any allocation may fail. What is refused for want of memory must have changed nothing, and
// is done when it is asked for again.
class Starved {
  public:
    Starved() : world_(std::make_unique<World>()) {}

    void put(std::string_view key, std::string_view json, bool agent = false) {
        again(key, [&] { return world_->store().put_extended(key, json, {}, agent); });
    }
    void remove(std::string_view key) {
        again(key, [&] { return world_->store().remove(key, {}, false); });
    }
    void load_module() {
        for (int tries = 0; tries < 2; tries++) {
            wasm::Module module;
            wasm::LoadOptions options;
            options.pod_rules = false;
            wasm::MemorySource source(module_bytes);
            const Error error = wasm::Module::load(source, options, module);
            if (!error) {
                return;
            }
            expect(error.kind() == ErrorKind::memory);
        }
        expect(false);
    }
    World &world() { return *world_; }
    bool good() const { return good_; }

  private:
    // Reports of the test program want memory themselves.
    void expect(bool holds) { good_ = good_ && holds; }

    template <class Ask> void again(std::string_view key, Ask ask) {
        for (int tries = 0; tries < 2; tries++) {
            const EntryPtr before = world_->store().get(key);
            const uint64_t revision = world_->store().revision();
            const Result<EntryPtr> result = ask();
            if (result) {
                return;
            }
            expect(result.error().kind() == ErrorKind::memory && !result.error().text().empty());
            expect(world_->store().get(key) == before && world_->store().revision() == revision);
        }
        expect(false);
    }

    std::unique_ptr<World> world_;
    bool good_ = true;
};

std::string object(size_t bytes, int n = 0) {
    return R"({"metadata":{"name":"x","labels":{"a":"b"}},"n":)" + std::to_string(n) + R"(,"data":")" +
           std::string(bytes, 'x') + "\"}";
}

void work(Starved &starved) {
    static const std::string small = object(300);
    static const std::string other = object(300, 1);
    static const std::string large = object(20'000);
    static const std::string last = object(300, 7);
    starved.put(web, small);
    starved.put(settings, large);
    starved.put(web, R"({"status":{"phase":"Running"},"metadata":{"name":"x"}})", true);
    starved.put(lease, small, true);
    starved.put(settings, other);
    starved.load_module();
    starved.put(web, small, true);
    starved.put(web, last);
    starved.remove(lease);
    starved.remove(settings);
}

} // namespace

TEST_CASE("whichever allocation fails, a write is done or changes nothing, and a restart agrees" *
          doctest::test_suite(kube32::tests::needs_counted_heap)) {
    const Reserve reserve;
    bool failed = true;
    for (uint64_t number = 1; failed; number++) {
        CAPTURE(number);
        Starved starved;
        const uint64_t before = heap::use().allocated;
        heap::fail_at(number);
        work(starved);
        heap::fail_at(0);
        failed = heap::use().allocated - before >= number;
        REQUIRE(starved.good());
        World &world = starved.world();
        CHECK(world.store().count("/registry/") == 1);
        const std::string value = kept(world.store().get(web)->value);
        CHECK(value.find("\"n\":7") != std::string::npos);
        const Error flushed = world.journal().flush();
        REQUIRE(!flushed);
        CHECK(world.boot().count("/registry/") == 1);
        CHECK(world.store().get(web)->value == value);
    }
}

TEST_CASE("a full heap refuses what is new, takes updates and deletions, and is then as it was" *
          doctest::test_suite(kube32::tests::needs_counted_heap)) {
    const Reserve reserve;
    const size_t before = heap::use().live;
    {
        World world;
        const auto name = [](int n) { return "/registry/configmaps/d/c" + std::to_string(n); };
        const auto fill = [&world, &name] {
            for (int n = 0;; n++) {
                const auto result = world.store().put(name(n), object(1000));
                if (!result) {
                    CHECK(result.error().kind() == ErrorKind::memory);
                    CHECK(result.error().text() ==
                          "not enough memory to store the object; delete unused objects and retry");
                    return n;
                }
            }
        };
        heap::limit(heap::use().live + 400'000);
        const int first = fill();
        CHECK(first > 100);
        for (int n = 0; n < first; n++) {
            CHECK(bool(world.store().put(name(n), object(1000, 1 + n % 9))));
        }
        for (int n = 0; n < first; n++) {
            CHECK(bool(world.store().remove(name(n), {}, false)));
        }
        CHECK(fill() > first * 9 / 10);
        heap::limit(heap::unlimited);
    }
    CHECK(memory::has_room(memory::Work::grows, 0));
    CHECK(heap::use().live == before);
}

TEST_CASE("a store that had no memory for all of its journal refuses writes with that cause" *
          doctest::test_suite(kube32::tests::needs_counted_heap)) {
    const Reserve reserve;
    World world;
    world.put("/registry/configmaps/d/a", object(1000));
    bool is_partial = false;
    for (uint64_t failing = 1; failing < 50 && !is_partial; failing++) {
        MemoryFlash copy = world.flash.inner;
        auto log = FlashLog::open(copy, Journal::options(copy.geometry()));
        REQUIRE(bool(log));
        Journal journal(std::move(*log), world.clock);
        heap::fail_at(failing);
        Store store(&journal);
        heap::fail_at(0);
        is_partial =
            store.put("/registry/configmaps/d/b", object(10)).error().cause() == ErrorCause::partial_store;
    }
    CHECK(is_partial);
}

TEST_CASE("a text that may become large asks before it grows" *
          doctest::test_suite(kube32::tests::needs_counted_heap)) {
    const Reserve reserve;
    const size_t large = 3 * limits::memory_reserve_bytes;
    std::string text;
    CHECK(memory::has_room_for(text, large));
    CHECK(text.capacity() >= large);
    std::string().swap(text);
    heap::limit(heap::use().live + 20'000);
    CHECK(memory::has_room_for(text, 1000));
    CHECK(!memory::has_room_for(text, large));
    CHECK(text.capacity() < large);
}
