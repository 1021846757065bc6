// Firmware over the network: what is taken, when it stays, when the old one comes back.
#include "node/updates.hpp"

#include "kube32/generated/board.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"

#include "../../src/kubelet/endpoints.hpp"
#include "../testing.hpp"
#include "lone_node.hpp"
#include "two_slots.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/net/client.hpp"
#include "kube32/net/hmac.hpp"
#include "kube32/platform/heap.hpp"

using namespace kube32;
using namespace kube32::tests;
using node::Trial;

namespace {

constexpr uint64_t confirm_ms = limits::board_confirm_ms;
constexpr uint64_t most_ms = limits::board_trial_ms;

struct Life {
    Life(UpdateDesk &desk, TwoSlots &machine) : commands(desk), updates(desk, machine, commands) {
        commands.note_name("board-7");
    }
    Error install(const std::string &image, const std::string &sha256) {
        Error error = updates.begin({"v9.0.0", sha256}, as_bytes(image));
        error = error ? std::move(error) : updates.write(as_bytes(image));
        return error ? std::move(error) : updates.finish();
    }
    node::Commands commands;
    node::Updates updates;
};

using News = kubelet::FirmwareState::News;

// What a node without TLS answers to the API server, which signs the image with "key".
async::Task<std::string> sent(async::Loop &loop, uint16_t port, std::string image) {
    net::Client client(loop, {"127.0.0.1", port, nullptr, ""});
    const net::Header proof{"Authorization", "Bearer proof"};
    std::string state;
    {
        net::Client::Request request;
        request.target = "/firmware";
        request.headers = {&proof, 1};
        auto response = co_await client.ask(request);
        REQUIRE(response);
        co_await response->read_all(state, 4096);
    }
    const std::string challenge = (*client::Object::read(std::move(state)))["challenge"].text();
    const std::string digest = TwoSlots::digest(image);
    const std::string signature = net::hmac_sha256("key", challenge + "\n" + digest);
    const std::string target = "/firmware?version=v9.0.0&sha256=" + digest;
    const net::Header headers[] = {proof, {names::header_signature, signature}};
    net::Client::Request request;
    request.method = "PUT";
    request.target = target;
    request.headers = headers;
    request.body = image;
    auto response = co_await client.ask(request);
    REQUIRE(response);
    std::string answer;
    co_await response->read_all(answer, 4096);
    co_return answer;
}

} // namespace

TEST_CASE("new firmware stays after 30 s of Ready without a gap") {
    Trial trial;
    CHECK(trial.look(0, false) == Trial::Verdict::goes_on);
    CHECK(trial.look(1000, true) == Trial::Verdict::goes_on);
    CHECK(trial.look(confirm_ms, true) == Trial::Verdict::goes_on);
    CHECK(trial.look(confirm_ms + 500, false) == Trial::Verdict::goes_on); // its Lease was not renewed
    CHECK(trial.look(confirm_ms + 1000, true) == Trial::Verdict::goes_on);
    CHECK(trial.look(2 * confirm_ms + 999, true) == Trial::Verdict::goes_on);
    CHECK(trial.look(2 * confirm_ms + 1000, true) == Trial::Verdict::stays);
}

TEST_CASE("new firmware that does not get Ready is given up, not one that is at the last moment") {
    Trial never;
    CHECK(never.look(500, false) == Trial::Verdict::goes_on);
    CHECK(never.look(most_ms + 499, false) == Trial::Verdict::goes_on);
    CHECK(never.look(most_ms + 500, false) == Trial::Verdict::is_given_up);
    Trial late;
    CHECK(late.look(0, false) == Trial::Verdict::goes_on);
    CHECK(late.look(most_ms - confirm_ms, true) == Trial::Verdict::goes_on);
    CHECK(late.look(most_ms, true) == Trial::Verdict::stays);
}

TEST_CASE("an image is started when it is the one that was said, and no second one meanwhile") {
    UpdateDesk desk;
    TwoSlots machine;
    Life life(desk, machine);
    const std::string two = "k-two";
    Error error = life.install(two, TwoSlots::digest("k-three"));
    CHECK(error.kind() == ErrorKind::refused);
    CHECK(!machine.is_chosen);
    CHECK(life.install("x-two", TwoSlots::digest("x-two")).kind() == ErrorKind::argument);
    CHECK(life.install("no program", "").kind() == ErrorKind::argument);
    REQUIRE(!life.updates.begin({"v9.0.0", TwoSlots::digest(two)}, as_bytes(two)));
    CHECK(life.updates.begin({"v9.0.0", ""}, as_bytes(two)).kind() == ErrorKind::conflict);
    life.updates.drop(); // its sender has gone
    REQUIRE(!life.install(two, TwoSlots::digest(two)));
    CHECK(machine.is_chosen);
    CHECK(life.install(two, TwoSlots::digest(two)).kind() == ErrorKind::conflict);
}

TEST_CASE("after a reset on trial the old firmware runs, and says once what became of the new one") {
    UpdateDesk desk;
    TwoSlots machine;
    const std::string two = "k-two";
    REQUIRE(!Life(desk, machine).install(two, TwoSlots::digest(two)));
    machine.reset();
    {
        Life trial(desk, machine);
        CHECK(trial.updates.state().is_on_trial);
        CHECK(trial.updates.state().slot == "b");
        CHECK(trial.install(two, TwoSlots::digest(two)).kind() == ErrorKind::conflict);
    }
    machine.reset();
    machine.crash = "it crashed";
    {
        Life old(desk, machine);
        const kubelet::FirmwareState &state = old.updates.state();
        CHECK(state.slot == "a");
        CHECK(state.news == News::is_given_up);
        CHECK(state.failed.version == "v9.0.0");
        CHECK(state.failed.sha256 == TwoSlots::digest(two));
        CHECK(state.cause == "it crashed");
        old.updates.was_told();
    }
    machine.crash.clear();
    machine.reset();
    Life later(desk, machine);
    CHECK(later.updates.state().news == News::none);
    CHECK(later.updates.state().cause == "it crashed"); // whoever asks still hears it
}

TEST_CASE("firmware is not tried if the node could not tell later that it was given up") {
    UpdateDesk desk;
    TwoSlots machine;
    Life life(desk, machine);
    const std::string two = "k-two";
    desk.is_full = true;
    const Error error = life.install(two, TwoSlots::digest(two));
    CHECK(error.text().find("keeps its current firmware: No space left on device") != std::string_view::npos);
    CHECK(!machine.is_chosen);
    desk.is_full = false;
    CHECK(!life.install(two, TwoSlots::digest(two)));
    CHECK(machine.is_chosen);
}

TEST_CASE("firmware is not taken while a pod moves away") {
    UpdateDesk desk;
    TwoSlots machine;
    Life life(desk, machine);
    kubelet::testing::World world;
    kubelet::testing::LoneNode here(world);
    here.node.firmware = &life.updates;
    const kubelet::PodPtr pod = here.start(world.pod("counter"));
    kubelet::Roster roster(here.node, here.registry);
    kubelet::Endpoints endpoints(here.node, here.registry, roster, here.services, "proof", "key");
    net::Server server(world.loop, endpoints, nullptr);
    REQUIRE(!server.open("127.0.0.1", 0));
    const auto test = [&]() -> async::Task<void> {
        co_await kubelet::testing::LoneNode::has_begun(world.loop, pod);
        pod->hold_for({"move", "u"});
        std::string answer = co_await sent(world.loop, server.port(), "k-two");
        CHECK(answer.find("pod a is migrating") != std::string::npos);
        CHECK(!machine.is_chosen);
        pod->hold.reset();
        answer = co_await sent(world.loop, server.port(), "k-two");
        CHECK(answer == R"({"slot":"b"})");
        CHECK(machine.is_chosen);
    };
    world.loop.run(test());
}

TEST_CASE("an update is refused for as long as the heap is too full for it" *
          doctest::test_suite(kube32::tests::needs_counted_heap)) {
    UpdateDesk desk;
    TwoSlots machine;
    Life life(desk, machine);
    kubelet::testing::World world;
    kubelet::testing::LoneNode here(world);
    here.node.firmware = &life.updates;
    kubelet::Roster roster(here.node, here.registry);
    kubelet::Endpoints endpoints(here.node, here.registry, roster, here.services, "proof", "key");
    net::Server server(world.loop, endpoints, nullptr);
    REQUIRE(!server.open("127.0.0.1", 0));
    // An update needs a quarter of the reserve, and a buffer beside it.
    constexpr size_t quarter = 65536;
    const size_t idle = heap::use().live;
    std::string answer, last_refusal;
    const auto send = [&]() -> async::Task<void> {
        answer = co_await sent(world.loop, server.port(), "k-two");
    };
    for (size_t free = quarter; free < 2 * quarter && !machine.is_chosen; free += 1024) {
        last_refusal = answer;
        heap::limit(idle + free);
        memory::set_reserve(4 * quarter);
        world.loop.run(send());
    }
    heap::limit(heap::unlimited);
    memory::set_reserve(0);
    CHECK(last_refusal.find("has too little free memory for an update") != std::string::npos);
    CHECK(answer == R"({"slot":"b"})");
}

TEST_CASE("whoever has only the file of an image knows what it is for") {
    const std::string mark(node::image_mark());
    CHECK(mark == "K32_FIRMWARE:kind=" + std::string(board::firmware_kind) +
                      ";version=" + std::string(names::version) + ";");
}
