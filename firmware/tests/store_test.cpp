// Store: revisions, compare-and-swap, sizes, subscribers, what readers see.
#include "keys.hpp"
#include "worlds.hpp"

#include <thread>

using namespace kube32;
using namespace kube32::tests;

namespace {

std::string told(const Result<EntryPtr> &result) {
    return std::string(result ? (*result)->value : result.error().text());
}

std::string with(std::string_view spec) {
    return R"({"kind":"Pod","metadata":{"name":"web"},"spec":)" + std::string(spec) + "}";
}

std::string stored(std::string_view spec, int revision) {
    std::string text = R"({"kind":"Pod","metadata":{"name":"web","resourceVersion":")";
    Field(revision).append_to(text);
    return text + R"("},"spec":)" + std::string(spec) + "}";
}

} // namespace

TEST_CASE("each write takes the next revision and stores it in the object") {
    Store store;
    CHECK(store.revision() == 1);
    CHECK(told(store.put(pod_key, with("1"))) == stored("1", 2));
    CHECK(told(store.put("/registry/nodes/n", with("1"))) == stored("1", 3));
    CHECK(told(store.put(pod_key, with("2"))) == stored("2", 4));
    CHECK(store.get(pod_key)->value == stored("2", 4));
    CHECK(store.revision() == 4);
    CHECK(Store(nullptr, 10001).revision() == 10001);
}

TEST_CASE("a write that changes nothing makes no revision and no event") {
    Store store;
    const auto first = store.put(pod_key, with(R"({"a":1,"b":[true,null]})"));
    Heard heard;
    store.subscribe("/registry/", heard);
    const auto same = store.put_extended(
        pod_key,
        R"({"spec":{"b":[true,null],"a":1},"metadata":{"resourceVersion":"77","name":"web"},"kind":"Pod"})",
        2, false);
    CHECK(*same == *first);
    CHECK(store.revision() == 2);
    CHECK(heard.changes.empty());
    for (const std::string_view other : {"1", "true", "1.0", "\"1\"", "null", R"("x\n")", R"("x\t")"}) {
        CHECK(bool(store.put(pod_key, with(other))));
    }
    CHECK(heard.revisions() == std::vector<uint64_t>{3, 4, 5, 6, 7, 8, 9});
}

TEST_CASE("equally long states are equal when their members are, wherever they stand") {
    Store store;
    CHECK(bool(store.put(pod_key, R"({"metadata":{"name":"a","uid":"b"},"x":{"ab":1,"cd":"q\\"},"y":2})")));
    for (const std::string_view same :
         {R"({"metadata":{"uid":"b","name":"a"},"x":{"ab":1,"cd":"q\\"},"y":2})",
          R"({"y":2,"x":{"cd":"q\\","ab":1},"metadata":{"resourceVersion":"1","name":"a","uid":"b"}})",
          R"({"metadata":{"name":"a","uid":"b"},"x":{"ab":1,"c\u0064":"q\\"},"y":2})"}) {
        CHECK((*store.put(pod_key, same))->revision == 2);
    }
    uint64_t revision = 2;
    for (const std::string_view other :
         {R"({"metadata":{"name":"a","uid":"b"},"x":{"cd":1,"ab":"q\\"},"y":2})",
          R"({"metadata":{"name":"a","uid":"b"},"x":{"ab":1,"cd":"\\q"},"y":2})",
          R"({"metadata":{"name":"a","uid":"b"},"x":{"ab":1,"cd":"\\q"},"z":2})",
          R"({"metadata":{"name":"a","uid":"b"},"x":["ab",1,"cd","q"],"z":2})"}) {
        CHECK((*store.put(pod_key, other))->revision == ++revision);
    }
}

TEST_CASE("an expected version must be what is stored, and 0 that nothing is") {
    Store store;
    CHECK(told(store.put_extended(pod_key, with("1"), 5, false)) == std::string(pod_key) + ": not found");
    CHECK(bool(store.put_extended(pod_key, with("1"), 0, false)));
    CHECK(told(store.put_extended(pod_key, with("2"), 0, false)) ==
          std::string(pod_key) + ": already exists, with revision 2");
    CHECK(told(store.put_extended(pod_key, with("2"), 1, false)) ==
          std::string(pod_key) + ": revision 1 was expected, but 2 is stored");
    CHECK(told(store.remove(pod_key, 1, false)) ==
          std::string(pod_key) + ": revision 1 was expected, but 2 is stored");
    CHECK(store.remove("/registry/pods/none", {}, false).error().kind() == ErrorKind::conflict);
    CHECK(store.get(pod_key)->value == stored("1", 2));
    CHECK(told(store.put_extended(pod_key, "{", 1, false)) ==
          std::string(pod_key) + ": revision 1 was expected, but 2 is stored");
    CHECK(told(store.put_extended(pod_key, with("2"), 2, false)) == stored("2", 3));
    CHECK(told(store.remove(pod_key, 3, false)) == stored("2", 4));
    CHECK(store.get(pod_key) == nullptr);
}

TEST_CASE("64 KiB fit, and a byte more is refused") {
    Store store;
    const size_t room = limits::store_value_bytes - stored("\"\"", 2).size();
    CHECK(bool(store.put(pod_key, with('"' + std::string(room, 'x') + '"'))));
    const auto refused = store.put(pod_key, with('"' + std::string(room + 1, 'x') + '"'));
    CHECK(told(refused) == std::string(pod_key) + ": the object has 65537 bytes; the limit is 65536");
    CHECK(store.revision() == 2);
}

TEST_CASE("what is no object is refused, and nothing is stored") {
    Store store;
    for (const std::string_view text : {"", "{", "1", "[]", R"({"metadata":"x"})", R"({"metadata":[1]})"}) {
        const auto refused = store.put(pod_key, text);
        REQUIRE(!refused);
        CHECK(refused.error().kind() == ErrorKind::argument);
    }
    CHECK(store.get(pod_key) == nullptr);
    CHECK(store.revision() == 1);
}

TEST_CASE("a callback runs without the lock, its own writes follow, and it may leave") {
    struct Writer final : Subscriber {
        Store *store = nullptr;
        Heard *other = nullptr;
        std::vector<uint64_t> seen;
        void changed(const Change &change) override {
            seen.push_back(change.revision);
            if (seen.size() == 2) {
                store->unsubscribe(*other);
            }
            if (seen.size() < 4) {
                std::string text;
                Field(change.revision).append_to(text);
                std::thread([this] {
                    CHECK(store->get(pod_key) != nullptr);
                }).join(); // would wait for a lock
                CHECK(bool(store->put(pod_key, with(text))));
                CHECK(seen.back() == change.revision);
            }
        }
    };
    Store store;
    Writer writer;
    Heard other;
    writer.store = &store;
    writer.other = &other;
    CHECK(bool(store.put(pod_key, with("0"))));
    store.subscribe("/registry/pods/", writer);
    store.subscribe("/registry/", other);
    CHECK(bool(store.put("/registry/nodes/n", with("0"))));
    CHECK(writer.seen.empty());
    CHECK(bool(store.put(pod_key, with("1"))));
    CHECK(writer.seen == std::vector<uint64_t>{4, 5, 6, 7});
    CHECK(other.revisions() == std::vector<uint64_t>{3, 4});
}

TEST_CASE("a deletion tells the last state under its own revision") {
    Store store;
    const auto first = store.put(pod_key, with("1"));
    Heard heard;
    store.subscribe("/registry/", heard);
    CHECK(bool(store.remove(pod_key, {}, false)));
    REQUIRE(heard.changes.size() == 1);
    CHECK(heard.changes[0].type == Change::Type::deleted);
    CHECK(heard.changes[0].entry->value == stored("1", 3));
    CHECK(heard.changes[0].old == *first);
}

TEST_CASE("the ring has the last changes, and knows what it lost of which resource") {
    Store store;
    CHECK(bool(store.put(pod_key, with("1")))); // revision 2
    for (uint64_t n = 0; n < limits::watch_ring_events; n++) {
        std::string text;
        Field(n).append_to(text);
        CHECK(bool(store.put("/registry/leases/d/l", with(text))));
    }
    CHECK(store.replay("/registry/pods/", 0).oldest == 2);
    CHECK(store.replay("/registry/leases/", 0).oldest == 1);
    CHECK(store.replay("/registry/leases/", 0).changes.size() == limits::watch_ring_events);
    CHECK(store.replay("/registry/leases/", 30).changes.front().revision == 31);
    CHECK(bool(store.put("/registry/leases/d/l", with("true"))));
    CHECK(store.replay("/registry/leases/", 0).oldest == 3);
    CHECK(store.replay("/registry/nodes/", 0).oldest == 1);
}

TEST_CASE("old states fill the ring by their bytes, and one too large for it costs others nothing") {
    Store store;
    const std::string half = '"' + std::string(limits::watch_ring_bytes / 2 - 200, 'x');
    CHECK(bool(store.put("/registry/leases/d/l", with("1")))); // revision 2
    CHECK(bool(store.put("/registry/leases/d/l", with("2"))));
    for (const char *letter : {"a", "b", "c", "d"}) { // 4 to 7; the last three keep a half each
        CHECK(bool(store.put(pod_key, with(half + letter + '"'))));
    }
    CHECK(store.replay("/registry/leases/", 0).oldest == 3);
    CHECK(store.replay("/registry/pods/", 0).oldest == 5);
    CHECK(store.replay("/registry/pods/", 5).changes.size() == 2);
    const std::string large = '"' + std::string(limits::watch_ring_bytes, 'y');
    CHECK(bool(store.put("/registry/configmaps/d/c", with(large + "1\""))));
    CHECK(bool(store.put("/registry/configmaps/d/c", with(large + "2\"")))); // revision 9
    CHECK(store.replay("/registry/configmaps/", 0).oldest == 9);
    CHECK(store.replay("/registry/pods/", 0).oldest == 5);
    CHECK(store.replay("/registry/pods/", 5).changes.size() == 3); // 6, 7 and the ConfigMap's first
}

TEST_CASE("readers see a write when it is durable, writers at once") {
    World world;
    world.put("/registry/configmaps/d/a", with("1"));
    world.put("/registry/configmaps/d/c", with("1"));
    struct Look {
        World *world;
        Heard heard;
        int looks = 0;
    } look{&world, {}, 0};
    world.store().subscribe("/registry/", look.heard);
    world.flash.context = &look;
    world.flash.before_sync = [](void *context) {
        auto &at = *static_cast<Look *>(context);
        Store &store = at.world->store();
        at.looks++;
        CHECK(store.get("/registry/configmaps/d/b") != nullptr);
        CHECK(store.count("/registry/configmaps/") == 3);
        CHECK(store.settled_get("/registry/configmaps/d/b") == nullptr);
        CHECK(store.settled_count("/registry/configmaps/") == 2);
        CHECK(store.settled_revision() == store.revision() - 1);
        const auto page = store.settled_scan("/registry/configmaps/", "", 2);
        REQUIRE(page.size() == 2);
        CHECK(page[1]->key == "/registry/configmaps/d/c");
        CHECK(at.heard.changes.empty());
    };
    const uint64_t revision = world.put("/registry/configmaps/d/b", with("1"));
    CHECK(look.looks > 0);
    CHECK(look.heard.revisions() == std::vector<uint64_t>{revision});
    CHECK(world.store().settled_count("/registry/configmaps/") == 3);
    CHECK(world.store().settled_revision() == revision);
}

TEST_CASE("threads: changes are told in order, each when it is durable, and none is lost") {
    struct InOrder final : Subscriber {
        Journal *journal = nullptr;
        uint64_t last = 0;
        int told = 0;
        int wrong = 0;
        void changed(const Change &change) override {
            wrong += change.revision <= last || journal->durable_upto() < change.revision ? 1 : 0;
            last = change.revision;
            told++;
        }
    } in_order;
    World world;
    in_order.journal = &world.journal();
    world.store().subscribe("/registry/", in_order);
    std::vector<std::thread> threads;
    for (int n = 0; n < 4; n++) {
        threads.emplace_back([&world, n] {
            const std::string key = "/registry/configmaps/d/c" + std::string(1, char('0' + n));
            for (int turn = 0; turn < 100; turn++) {
                std::string text;
                Field(turn).append_to(text);
                CHECK(bool(world.store().put(key, with(text))));
            }
        });
    }
    for (std::thread &thread : threads) {
        thread.join();
    }
    CHECK(in_order.told == 400);
    CHECK(in_order.wrong == 0);
    CHECK(world.flash.syncs <= 410);
}
