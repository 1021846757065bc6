// Pods that share one loop: who computes gives way, and who has gone is not served.
#include "../../src/kubelet/run.hpp"
#include "../../src/kubelet/speed.hpp"

#include "kube32/async/tasks.hpp"
#include "kube32/wasm/pod_abi.hpp"

#include "../testing.hpp"

#include <array>
#include <functional>

using namespace kube32;
using namespace kube32::kubelet;

namespace {

// k32_handle never returns.
constexpr uint8_t spinner[] = {
    0x00, 0x61, 0x73, 0x6D, 0x01, 0x00, 0x00, 0x00, 0x01, 0x0C, 0x02, 0x60, 0x01, 0x7F, 0x01,
    0x7F, 0x60, 0x02, 0x7F, 0x7F, 0x01, 0x7F, 0x03, 0x03, 0x02, 0x00, 0x01, 0x05, 0x03, 0x01,
    0x00, 0x01, 0x07, 0x23, 0x03, 0x06, 0x6D, 0x65, 0x6D, 0x6F, 0x72, 0x79, 0x02, 0x00, 0x09,
    0x6B, 0x33, 0x32, 0x5F, 0x61, 0x6C, 0x6C, 0x6F, 0x63, 0x00, 0x00, 0x0A, 0x6B, 0x33, 0x32,
    0x5F, 0x68, 0x61, 0x6E, 0x64, 0x6C, 0x65, 0x00, 0x01, 0x0A, 0x11, 0x02, 0x05, 0x00, 0x41,
    0x80, 0x08, 0x0B, 0x09, 0x00, 0x03, 0x40, 0x0C, 0x00, 0x0B, 0x41, 0x00, 0x0B,
};
// k32_handle publishes on the topic "t", and returns.
constexpr uint8_t teller[] = {
    0x00, 0x61, 0x73, 0x6D, 0x01, 0x00, 0x00, 0x00, 0x01, 0x14, 0x03, 0x60, 0x04, 0x7F, 0x7F, 0x7F, 0x7F,
    0x01, 0x7F, 0x60, 0x01, 0x7F, 0x01, 0x7F, 0x60, 0x02, 0x7F, 0x7F, 0x01, 0x7F, 0x02, 0x13, 0x01, 0x03,
    0x65, 0x6E, 0x76, 0x0B, 0x6B, 0x33, 0x32, 0x5F, 0x70, 0x75, 0x62, 0x6C, 0x69, 0x73, 0x68, 0x00, 0x00,
    0x03, 0x03, 0x02, 0x01, 0x02, 0x05, 0x03, 0x01, 0x00, 0x01, 0x07, 0x23, 0x03, 0x06, 0x6D, 0x65, 0x6D,
    0x6F, 0x72, 0x79, 0x02, 0x00, 0x09, 0x6B, 0x33, 0x32, 0x5F, 0x61, 0x6C, 0x6C, 0x6F, 0x63, 0x00, 0x01,
    0x0A, 0x6B, 0x33, 0x32, 0x5F, 0x68, 0x61, 0x6E, 0x64, 0x6C, 0x65, 0x00, 0x02, 0x0A, 0x14, 0x02, 0x05,
    0x00, 0x41, 0x80, 0x08, 0x0B, 0x0C, 0x00, 0x41, 0x00, 0x41, 0x01, 0x41, 0x00, 0x41, 0x00, 0x10, 0x00,
    0x0B, 0x0B, 0x07, 0x01, 0x00, 0x41, 0x00, 0x0B, 0x01, 0x74,
};
// k32_event takes what comes.
constexpr uint8_t listener[] = {
    0x00, 0x61, 0x73, 0x6D, 0x01, 0x00, 0x00, 0x00, 0x01, 0x0E, 0x02, 0x60, 0x01, 0x7F, 0x01, 0x7F, 0x60,
    0x04, 0x7F, 0x7F, 0x7F, 0x7F, 0x01, 0x7F, 0x03, 0x03, 0x02, 0x00, 0x01, 0x05, 0x03, 0x01, 0x00, 0x01,
    0x07, 0x22, 0x03, 0x06, 0x6D, 0x65, 0x6D, 0x6F, 0x72, 0x79, 0x02, 0x00, 0x09, 0x6B, 0x33, 0x32, 0x5F,
    0x61, 0x6C, 0x6C, 0x6F, 0x63, 0x00, 0x00, 0x09, 0x6B, 0x33, 0x32, 0x5F, 0x65, 0x76, 0x65, 0x6E, 0x74,
    0x00, 0x01, 0x0A, 0x0C, 0x02, 0x05, 0x00, 0x41, 0x80, 0x08, 0x0B, 0x04, 0x00, 0x41, 0x00, 0x0B,
};

ModulePtr loaded(Bytes wasm) {
    auto module = std::make_shared<wasm::Module>();
    const wasm::AbiImports imports;
    wasm::LoadOptions options;
    options.imports = &imports;
    wasm::MemorySource source(wasm);
    REQUIRE(!wasm::Module::load(source, options, *module));
    return module;
}

// A node without a cluster.
class Alone final : public Surroundings {
  public:
    std::function<void()> published = [] {};

    PublisherPtr publisher(const std::string &space, const std::string &uid) override {
        return publishers_.of(space, uid);
    }
    int32_t subscribers(std::string_view, std::string_view) override {
        published();
        return 0;
    }
    async::Task<int32_t> ask_service(std::string, std::string, wasm::ServiceCall, proxy::Transfer &, uint32_t,
                                     std::string &) override {
        co_return abi::K32_ERR_HOSTUNREACH;
    }
    proxy::ServiceLinks service_variables(std::string_view) override { return {}; }
    bool lease_is_fresh() override { return true; }
    wasm::ChannelHub &channels() override { return channels_; }

  private:
    wasm::ChannelHub channels_;
    async::Loop loop_;
    Publishers publishers_{loop_,
                           {[](std::string, std::string, std::string, std::string,
                               std::string) -> async::Task<void> { co_return; }}};
};

// A pod that runs until it is dropped.
struct Pod {
    Pod(async::Loop &loop, Alone &node, Bytes wasm)
        : log(loop, ""), run(loop, node, loaded(wasm), log, node.publisher("", ""), settings()), life(loop) {
        REQUIRE(!run.prepare());
        life.spawn(live(*this));
    }
    static Run::Settings settings() {
        Run::Settings found;
        found.grants = ~uint64_t(0);
        found.budget_ms = 0;
        return found;
    }
    static async::Task<void> live(Pod &pod) { pod.exit = co_await pod.run.live(); }
    CallPtr ask(async::Loop &loop) {
        auto call = std::make_shared<Call>(loop);
        call->method = "GET";
        call->target = "/";
        run.submit(call);
        return call;
    }
    Log log;
    Run run;
    Exit exit;
    async::Tasks life;
};

async::Task<void> until(async::Loop &loop, std::function<bool()> holds) {
    while (!holds()) {
        co_await loop.turn_of_others();
    }
}

} // namespace

TEST_CASE("the interpreter of this build gets numbers right") {
    CHECK(!check_interpreter());
}

TEST_CASE("a pod is served after at most one turn of each pod that computes without end") {
    async::Loop loop;
    Alone node;
    std::vector<std::unique_ptr<Pod>> busy;
    for (int i = 0; i < 4; i++) {
        busy.push_back(std::make_unique<Pod>(loop, node, spinner));
    }
    Pod fifth(loop, node, teller);
    const auto turns = [&busy] {
        std::array<uint64_t, 4> found{};
        for (size_t i = 0; i < busy.size(); i++) {
            found[i] = busy[i]->run.turns();
        }
        return found;
    };
    std::array<uint64_t, 4> served{};
    node.published = [&] { served = turns(); };
    const auto test = [&]() -> async::Task<void> {
        for (const auto &pod : busy) {
            co_await pod->run.begun().wait();
            pod->ask(loop);
        }
        co_await fifth.run.begun().wait();
        for (int round = 0; round < 20; round++) {
            const std::array<uint64_t, 4> before = turns();
            co_await until(loop, [&] { return turns()[3] > before[3] + uint64_t(round % 3); });
            const std::array<uint64_t, 4> asked = turns();
            const CallPtr call = fifth.ask(loop);
            co_await call->news.wait();
            for (size_t i = 0; i < busy.size(); i++) {
                CHECK(served[i] <= asked[i] + 1);
            }
        }
    };
    loop.run(test());
}

TEST_CASE("a request whose client has gone is not begun") {
    async::Loop loop;
    Alone node;
    int served = 0;
    node.published = [&] { served++; };
    Pod pod(loop, node, teller);
    const auto test = [&]() -> async::Task<void> {
        co_await pod.run.begun().wait();
        const CallPtr gone = pod.ask(loop);
        gone->abandon();
        const CallPtr stays = pod.ask(loop);
        co_await until(loop, [&] { return gone->ended && stays->ended; });
    };
    loop.run(test());
    CHECK(served == 1);
}

TEST_CASE("a pod that computes without end is frozen no later than asked for, and ends when it is told to") {
    async::Loop loop;
    Alone node;
    Pod pod(loop, node, spinner);
    const auto test = [&]() -> async::Task<void> {
        co_await pod.run.begun().wait();
        pod.ask(loop);
        co_await until(loop, [&] { return pod.run.turns() > 2; });
        const bool is_frozen = co_await pod.run.freeze(Run::move, 20);
        CHECK(!is_frozen);
        CHECK(pod.run.running_call() == "k32_handle");
        pod.run.stop();
        pod.run.interrupt();
        co_await until(loop, [&] { return pod.run.has_ended(); });
    };
    loop.run(test());
}

TEST_CASE("an event that comes after the snapshot of a move is for the pod where it goes on, once") {
    async::Loop loop;
    Alone node;
    Pod pod(loop, node, listener);
    const auto test = [&]() -> async::Task<void> {
        co_await pod.run.begun().wait();
        const bool is_frozen = co_await pod.run.freeze(Run::move, 1000);
        REQUIRE(is_frozen);
        CHECK(pod.run.deliver({"t", "carried"}));
        CHECK(pod.run.capture().header().pod_time_ms == pod.run.pod_time_ms());
        CHECK(pod.run.deliver({"t", "late"}));
        CHECK(pod.run.events() == 1);
        const std::vector<Event> late = pod.run.take_late_events();
        REQUIRE(late.size() == 1);
        CHECK(late[0].payload == "late");
        CHECK(pod.run.take_late_events().empty());
    };
    loop.run(test());
}

TEST_CASE("a pod whose memory the node had to take ends, says why, and takes no other with it") {
    async::Loop loop;
    Alone node;
    Pod idle(loop, node, teller);
    Pod busy(loop, node, spinner);
    Pod frozen(loop, node, teller);
    Pod other(loop, node, teller);
    const auto test = [&]() -> async::Task<void> {
        for (Pod *pod : {&idle, &busy, &frozen, &other}) {
            co_await pod->run.begun().wait();
        }
        const CallPtr call = busy.ask(loop);
        co_await until(loop, [&] { return busy.run.turns() > 2; });
        const bool is_frozen = co_await frozen.run.freeze(Run::move, 1000);
        REQUIRE(is_frozen);
        CHECK(!frozen.run.can_lose_memory()); // its snapshot may be under way
        for (Pod *pod : {&idle, &busy}) {
            REQUIRE(pod->run.can_lose_memory());
            pod->run.lose_memory();
            CHECK(pod->run.memory_bytes() == 0);
            const bool is_held = co_await pod->run.freeze(Run::move, 1000);
            CHECK(!is_held); // nothing is left to save
            co_await until(loop, [&] { return pod->run.has_ended(); });
            CHECK(pod->exit.reason == "OOMKilled");
            CHECK(pod->exit.code == 137);
        }
        CHECK(call->ended);
        const CallPtr answered = other.ask(loop);
        co_await until(loop, [&] { return answered->ended; });
        CHECK(answered->refused != Refused::not_running);
    };
    loop.run(test());
}
