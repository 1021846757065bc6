// A node's flash is small: modules that nobody needs go before one that somebody wants is given up.
#include "lone_node.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/platform/heap.hpp"

#include "../testing.hpp"

using namespace kube32;
using namespace kube32::kubelet;
using kubelet::testing::World;

TEST_CASE("when a module does not fit, those that no pod has make room") {
    World world;
    const client::ObjectPtr pod = world.pod("counter");
    const client::ObjectPtr other = world.pod("echo");
    const std::string part = world.folder.path + ".part"; // nothing can be written where a folder is
    std::filesystem::create_directory(part);
    const auto test = [&]() -> async::Task<void> {
        co_await world.load(pod);
        const std::string wanted =
            world.folder.path + "/" + pod->annotation(names::ann_wasm_sha256) + ".wasm";
        const std::string unused =
            world.folder.path + "/" + other->annotation(names::ann_wasm_sha256) + ".wasm";
        REQUIRE(platform::exists(unused));
        const client::ObjectPtr third = client::Object::read(
            R"({"metadata":{"name":"d","namespace":"b"},"spec":{"containers":[{"name":"c","image":"wasm://new"}]}})");
        co_await world.load(third);
        CHECK(world.loaded.back() == nullptr);
        CHECK(!platform::exists(unused));
        CHECK(platform::exists(wanted));
    };
    world.loop.run(test());
    std::filesystem::remove(part);
}

TEST_CASE("status.images has the latest names of a module, each once") {
    World world;
    const std::string pod = world.pod("echo")->text();
    for (const std::string_view image : {"a", "b", "c", "d", R"(x\"\n/e)", "c"}) {
        std::string text = pod;
        text.replace(text.find("wasm://m"), 8, image);
        world.loop.run(world.load(client::Object::read(text)));
    }
    CHECK(world.modules.images().find(R"(","c","x\"\n/e","d","b"],)") != std::string::npos);
}

TEST_CASE("a module loads if its code and the reserve fit, though the code's usual growth does not" *
          doctest::test_suite(kube32::tests::needs_counted_heap)) {
    constexpr size_t reserve_bytes = 16384, code_bytes = 21000;
    const auto sized = [](const std::string &bytes) {
        return std::string{char(0x80 | (bytes.size() & 0x7F)), char(0x80 | (bytes.size() >> 7 & 0x7F)),
                           char(bytes.size() >> 14)} +
               bytes;
    };
    using namespace std::string_literals;
    const std::string head = "\0asm\1\0\0\0"
                             "\1\4\1\x60\0\0"       // one type: () -> ()
                             "\3\2\1\0"             // one function
                             "\5\3\1\0\1"           // a page of memory
                             "\7\x0A\1\6_start\0\0" // its export
                             "\x0A"s;
    World world;
    std::string stores, digest;
    const auto load = [&] {
        world.loaded.clear();
        world.loop.run(world.load(
            client::Object::read(R"({"metadata":{"annotations":{")" + std::string(names::ann_wasm_sha256) +
                                 R"(":")" + digest + R"("}},"spec":{"containers":[{"image":"m"}]}})")));
        return world.loaded[0] == nullptr ? 0 : world.loaded[0]->code_units * sizeof(wasm::Unit);
    };
    size_t translated = 0;
    do {
        for (int i = 0; i < 50; i++) {
            stores += "\x20\0\x20\0\x36\2\4"s; // local.get 0, local.get 0, i32.store
        }
        const std::string module = head + sized("\1" + sized("\1\1\x7F" + stores + "\x0B"));
        Sha256 hash;
        hash.update(as_bytes(module));
        digest = hex(hash.finish().value());
        REQUIRE(!platform::write_file(world.folder.path + "/" + digest + ".wasm", as_bytes(module)));
        translated = load();
    } while (translated != 0 && translated < code_bytes);
    REQUIRE(translated >= code_bytes);
    world.loaded.clear();
    memory::set_reserve(reserve_bytes);
    heap::limit(heap::use().live + reserve_bytes + 33000);
    const size_t when_short = load();
    const bool has_reserve = memory::has_room(memory::Work::grows, 0);
    world.loaded.clear();
    heap::limit(heap::use().live + reserve_bytes + 15000);
    const size_t when_too_short = load();
    heap::limit(heap::unlimited);
    memory::set_reserve(0);
    CHECK(when_short == translated);
    CHECK(has_reserve);
    CHECK(when_too_short == 0);
}
