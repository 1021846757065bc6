// What a node has in flight, and what waits, while its control plane does not respond.
#include "kube32/async/slots.hpp"

#include "../testing.hpp"
#include "lone_node.hpp"

#include <list>

TEST_CASE("slots are granted in order, and urgent ones overtake only four times") {
    using namespace kube32::async;
    Loop loop;
    Slots slots(loop, 1);
    Slot holder(slots), cancelled(slots), patient(slots, false);
    std::list<Slot> urgent;
    for (int i = 0; i < 5; i++) {
        urgent.emplace_back(slots);
    }
    cancelled.release();
    CHECK(!urgent.front().granted.is_set());
    holder.release();
    for (int i = 0; i < 4; i++) {
        CHECK(urgent.front().granted.is_set());
        CHECK(!patient.granted.is_set());
        urgent.pop_front();
    }
    CHECK(patient.granted.is_set());
    CHECK(!urgent.front().granted.is_set());
}

TEST_CASE("hanging requests admit no others, except for the Lease") {
    using namespace kube32;
    kubelet::testing::World world;
    uint64_t reads = 0;
    world.server.says = [&reads](std::string_view method, std::string_view) {
        reads += method == "GET";
        return kubelet::testing::ApiServer::Answer{method == "GET" ? 0U : 200U, "{}"};
    };
    const auto hang = [&]() -> async::Task<void> { co_await world.api.get("/data"); };
    const auto test = [&]() -> async::Task<void> {
        async::Tasks tasks(world.loop);
        for (int i = 0; i < 10; i++) {
            tasks.spawn(hang());
        }
        co_await world.loop.sleep(2200);
        const client::Answer renewal =
            co_await world.api.tell("PUT", "/lease", client::json_type, "{}", client::Api::Lane::lease);
        CHECK(renewal.ok());
    };
    world.loop.run(test());
    CHECK(reads == uint64_t(limits::node_request_slots));
}

TEST_CASE("waiting readings collapse into the newest, and presses and other events keep their order") {
    using namespace kube32;
    using Texts = std::vector<std::string>;
    async::Loop loop;
    async::Signal responds(loop);
    Texts sent, delivered;
    const auto send = [&](std::string, std::string, std::string, std::string payload,
                          std::string) -> async::Task<void> {
        sent.push_back(std::move(payload));
        co_await responds.wait();
    };
    const auto deliver = [&](const std::string &, const std::string &, const std::string &payload,
                             std::string_view, bool) {
        delivered.push_back(payload);
        return std::string(",");
    };
    kubelet::Publishers publishers(loop, {send, deliver});
    const kubelet::PublisherPtr publisher = publishers.of("b", "u");
    const Texts events{R"({"ok":true,"c":1})",
                       R"({"ok":true,"c":2})",
                       R"({"ok":true,"c":-3.5})",
                       R"({"ok":false,"c":4})",
                       R"({"ok":true,"presses":1})",
                       R"({"ok":true,"presses":2})",
                       R"({"ok":true,"uid":"1"})",
                       R"({"ok":true,"uid":"2"})",
                       "1",
                       "2"};
    const auto test = [&]() -> async::Task<void> {
        for (const std::string &event : events) {
            CHECK(publisher->publish("device.a", as_bytes(event)) == 0);
            co_await loop.sleep(event == events[1] ? uint32_t(limits::pod_publish_stall_ms) + 50 : 0);
        }
        responds.set();
        co_await publisher->drain(60000);
    };
    loop.run(test());
    Texts expected = events;
    expected.erase(expected.begin() + 1);
    CHECK(sent == expected);
    CHECK(delivered == events);
}
