// Any bytes as the requests of an API server to a kubelet that has a pod, while the cluster says anything of
// that pod and its Checkpoint: each request comes to an end, and when all is over the pod serves again, or
// has ended.
//
// The first byte says in which pieces the requests come. The second says what the cluster reports, and
// whether the client leaves without waiting for its answer.
#include "../src/kubelet/endpoints.hpp"
#include "../tests/node/lone_node.hpp"
#include "memory_stream.hpp"
#include "turned_clock.hpp"

#include <array>

using namespace kube32;
using namespace kube32::kubelet;
using kubelet::testing::ApiServer;
using kubelet::testing::LoneNode;
using kubelet::testing::World;

namespace {

constexpr uint64_t hour_ms = 3600000; // of the turned clock: what lasts longer has no end
constexpr uint64_t look_ms = 1000;

// What is said of the Checkpoint x, and of the pod, which this node knows as `uid`. With 0 the move is over
// and the pod is here.
ApiServer::Answer says(uint8_t facts, const std::string &uid, std::string_view method,
                       std::string_view target) {
    const bool is_write = method != "GET";
    if (is_write && (facts & 16)) {
        return {409, "{}"};
    }
    if (target.find("/checkpoints/") != target.npos) {
        static constexpr std::array<uint32_t, 4> statuses{404, 200, 200, 500};
        const std::string phase = (facts & 3) == 1 ? "Moving" : "Completed";
        return {statuses[facts & 3],
                R"({"metadata":{"name":"x","uid":"y"},"status":{"phase":")" + phase + R"("}})"};
    }
    if (target.find("/pods/") == target.npos) {
        return {};
    }
    enum Place : uint8_t { here, came_back, gone, elsewhere };
    const auto place = Place(facts >> 2 & 3);
    std::string pod = R"({"metadata":{"name":"a","namespace":"b","resourceVersion":"1","uid":")";
    pod += place == came_back ? "another" : uid;
    pod += R"(","annotations":{")" + std::string(names::ann_restore_from) + R"(":"x"}},"spec":{"nodeName":")";
    pod += place == elsewhere ? "elsewhere" : "node";
    pod += R"(","containers":[{"name":"c","image":"wasm://m"}]}})";
    return {place == gone ? 404u : 200u, std::move(pod)};
}

// A client that waits for its last answer until `patience_ms` have passed, and then leaves.
class Caller final : public fuzz::MemoryStream {
  public:
    Caller(async::Loop &loop, std::string_view text, size_t piece, uint64_t patience_ms)
        : MemoryStream(text, piece, names::user_apiserver), loop_(loop),
          leaves_ms_(loop.now_ms() + patience_ms) {}
    bool is_quiet() override { return MemoryStream::is_quiet() && loop_.now_ms() < leaves_ms_; }
    async::Task<void> readable() override {
        if (is_quiet()) {
            co_await loop_.sleep(look_ms);
        }
    }

  private:
    async::Loop &loop_;
    uint64_t leaves_ms_;
};

async::Task<void> converse(net::Server &server, net::Stream &stream) {
    net::Reader reader(stream, limits::api_header_bytes);
    bool more = true;
    while (more) {
        more = co_await server.serve_one(stream, reader);
    }
}

// What is said to these requests.
async::Task<std::string> ask(async::Loop &loop, net::Server &server, std::string_view text, size_t piece,
                             uint64_t patience_ms = hour_ms) {
    Caller stream(loop, text, piece, patience_ms);
    const bool is_over = co_await async::within(loop, hour_ms, converse(server, stream));
    if (!is_over || (!stream.written.empty() && stream.written.compare(0, 9, "HTTP/1.1 ") != 0)) {
        std::abort();
    }
    co_return std::move(stream.written);
}

async::Task<void> talk(World &world, client::ObjectPtr object, std::string_view text, size_t piece,
                       uint8_t facts) {
    LoneNode here(world);
    Roster roster(here.node, here.registry);
    Endpoints endpoints(here.node, here.registry, roster, here.services, "", "");
    net::Server server(world.loop, endpoints, nullptr);
    const PodPtr pod = here.start(object);
    const bool has_begun = co_await async::within(world.loop, hour_ms, LoneNode::has_begun(world.loop, pod));
    if (!has_begun) {
        std::abort();
    }
    world.server.says = [&facts, pod](std::string_view method, std::string_view target) {
        return says(facts, pod->uid(), method, target);
    };
    co_await ask(world.loop, server, text, piece, facts & 32 ? 0 : 4 * look_ms);
    facts = 0;
    const std::string thawed = co_await ask(world.loop, server, "POST /thaw/b/a/c HTTP/1.1\r\n\r\n", hour_ms);
    const std::string said = co_await ask(world.loop, server, "GET /proxy/b/a/ HTTP/1.1\r\n\r\n", hour_ms);
    const bool has_ended = pod->run() == nullptr || pod->run()->has_ended() || pod->is_stopping();
    if (!has_ended && said.compare(0, 12, "HTTP/1.1 200") != 0) {
        platform::print_error(thawed + said);
        std::abort();
    }
    pod->stop(0);
    co_await pod->stopped().wait();
    world.server.says = [](auto, auto) { return ApiServer::Answer(); };
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static World world;
    static const std::array<client::ObjectPtr, 2> pods{world.pod("counter"), world.pod("events")};
    if (world.loaded.empty()) {
        for (const client::ObjectPtr &pod : pods) {
            world.loop.run(world.load(pod));
        }
    }
    if (size > 1) {
        const std::string_view text = as_text({data + 2, size - 2});
        world.loop.run(talk(world, pods[data[1] >> 7], text, 1 + size_t(data[0]) * 8, data[1]));
    }
    return 0;
}
