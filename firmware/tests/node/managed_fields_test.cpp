// A node drops metadata.managedFields before they take memory.
#include "kube32/client/managed_fields.hpp"

#include "kube32/client/watch.hpp"
#include "kube32/platform/heap.hpp"

#include "../testing.hpp"
#include "lone_node.hpp"

TEST_CASE("only metadata.managedFields is dropped, however the text is split") {
    using namespace kube32;
    const std::pair<std::string_view, std::string_view> cases[] = {
        {R"({"metadata":{"managedFields":[{"a":"\\\"},]"},{}],"b":1}})", R"({"metadata":{"b":1}})"},
        {R"({"metadata":{"b":[1,2],"managedFields":[]},"c":2})", R"({"metadata":{"b":[1,2]},"c":2})"},
        {R"({"metadata": {"b": 1, "managedFields": [] } })", R"({"metadata": {"b": 1} })"},
        {R"({"a":"\\","metadata":{"managedFields":null}})", R"({"a":"\\","metadata":{}})"},
        {R"({"metadata":{"labels":{"managedFields":"a"},"name":"managedFields"}})", {}},
        {R"({"metadata":{"a\"managedFields":1},"data":{"managedFields":"a"},"managedFields":1})", {}},
        {R"({"spec":{"metadata":{"managedFields":[]}}})", {}},
    };
    for (const auto &[sent, kept] : cases) {
        for (size_t split = 0; split < sent.size(); split++) {
            client::ManagedFieldsFilter filter(0);
            std::string text;
            filter.append(as_bytes(sent.substr(0, split)), text);
            filter.append(as_bytes(sent.substr(split)), text);
            CHECK(text == (kept.empty() ? sent : kept));
        }
    }
}

TEST_CASE("managedFields take no memory in an answer or in a watch") {
    using namespace kube32;
    kubelet::testing::World world;
    constexpr size_t fields_bytes = 60000;
    struct Texts final : client::Watcher {
        void changed(const client::ObjectPtr &, const client::ObjectPtr &now) override {
            seen.push_back(now->text());
        }
        std::vector<std::string> seen;
    } watcher;
    world.server.says = [&](auto, std::string_view target) {
        const heap::OffBoard server;
        const auto object = [&](const std::string &name) {
            return R"({"metadata":{"name":")" + name + R"(","managedFields":[")" +
                   std::string(fields_bytes, 'x') + R"("]}})";
        };
        const auto event = [&](const std::string &name) {
            return R"({"type":"ADDED","object":)" + object(name) + "}\n";
        };
        return kubelet::testing::ApiServer::Answer{200,
                                                   target == "/a" ? object("a") : event("b") + event("c")};
    };
    client::Watch watch(world.loop, world.api, "/pods", watcher);
    const auto test = [&]() -> async::Task<void> {
        const client::Answer answer = co_await world.api.get("/a");
        watcher.changed(nullptr, answer.object);
        async::Tasks tasks(world.loop);
        tasks.spawn(watch.run());
        while (watcher.seen.size() < 3) {
            co_await world.loop.sleep(1);
        }
    };
    heap::begin_peak();
    world.loop.run(test());
    CHECK(heap::use().largest < fields_bytes);
    CHECK(watcher.seen == std::vector<std::string>{R"({"metadata":{"name":"a"}})",
                                                   R"({"metadata":{"name":"b"}})",
                                                   R"({"metadata":{"name":"c"}})"});
}
