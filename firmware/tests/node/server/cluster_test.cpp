#include "../../worlds.hpp"
#include "local_api.hpp"

#include "kube32/controllers/controller.hpp"

using namespace kube32;
using api::Kind;
using tests::LocalApi;

namespace {

constexpr const char *maps_path = "/api/v1/namespaces/default/configmaps";

struct Board {
    explicit Board(api::Capacity capacity = api::Capacity())
        : server(loop, world.store(), &world.journal(), capacity) {}
    int64_t post_map(Arg name, size_t bytes = 0, const char *query = "") {
        const Value map = make_json("{metadata:{name:$},data:{k:$}}", name, std::string(bytes, 'x'));
        return server.send(LocalApi::request(cat("POST ", maps_path, query), map.dump()));
    }
    template <class Check> async::Task<void> until(Check check) {
        for (int i = 0; i < 6000 && !check(); i++) {
            co_await loop.sleep(10);
        }
        CHECK(check());
    }
    async::Loop loop;
    tests::World world;
    LocalApi server;
    api::Cluster &cluster = server.cluster;
};

Value named(Arg name) {
    return make_json("{metadata:{name:$,namespace:'default'}}", name);
}

std::string repeated(size_t count, const char *before, const char *after) {
    std::string all;
    for (size_t i = 0; i < count; i++) {
        all += cat(i == 0 ? "" : ",", before, i, after);
    }
    return all;
}

// Requests that need much memory, each in its own way.
std::vector<std::string> demanding_requests() {
    const std::string post = cat("POST ", maps_path), large = cat(" ", maps_path, "/large"),
                      wide = cat(" ", maps_path, "/wide");
    const std::string head = R"({"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":)";
    const std::string text(60000, 'x'), huge(120000, 'x'), keys = repeated(1200, "\"k", "\":\"v\"");
    const char *json_patch = "application/json-patch+json", *apply = "application/apply-patch+yaml";
    return {
        LocalApi::request(post, cat(head, R"("large"},"data":{"k":"\n)", text, "\"}}")),
        LocalApi::request(post, cat(head, R"("wide"},"data":{)", keys, "}}")),
        LocalApi::request("PUT" + large, cat(head, R"("large"},"data":{"k":"\t)", text, "\"}}")),
        LocalApi::request("PATCH" + large, R"({"data":{"a":"b"}})", "application/merge-patch+json"),
        LocalApi::request("PATCH" + large, R"([{"op":"copy","from":"/data","path":"/binaryData"}])",
                          json_patch),
        LocalApi::request("PATCH" + wide, cat(R"([{"op":"remove","path":"/)", huge, "\"}]"), json_patch),
        LocalApi::request("PATCH" + wide, cat(R"([{"op":")", huge, "\"}]"), json_patch),
        LocalApi::request("PATCH" + wide, cat("{\"$", huge, "\":1}"),
                          "application/strategic-merge-patch+json"),
        LocalApi::request("PATCH" + wide + "?fieldManager=a", cat(head, R"("wide"},"data":{)", keys, "}}"),
                          apply),
        LocalApi::request("PATCH" + wide + "?fieldManager=b",
                          cat(head, R"("wide"},"data":{)", repeated(1200, "\"k", "\":\"w\""), "}}"), apply),
        LocalApi::request("PATCH" + wide + "?fieldManager=c",
                          cat(head, R"("wide"},"data":{")", text, "\":\"\"}}"), apply),
        LocalApi::request(post, cat(head, "\"", huge, "\"}}")),
        LocalApi::request(post, cat("{\"kind\":\"", huge, "\"}")),
        LocalApi::request(post,
                          cat(head, R"("labels","labels":{)", repeated(1200, "\"?", "\":\"?\""), "}}}")),
        LocalApi::request(post, cat(head, R"("unknown"},)", keys, "}")),
        LocalApi::request("POST /api/v1/namespaces/default/secrets",
                          cat(R"({"metadata":{"name":"s"},"stringData":{"k":")", huge, "\"}}")),
        LocalApi::request("POST /api/v1/namespaces/default/pods",
                          cat(R"({"metadata":{"name":"p"},"spec":{"containers":[)",
                              repeated(1000, "{\"name\":\"c", "\"}"), "]}}")),
        LocalApi::request(cat("GET ", maps_path)),
        LocalApi::request(cat("GET ", maps_path, "?watch=1")),
        LocalApi::request("DELETE" + large, cat(R"({"preconditions":{"uid":")", huge, "\"}}")),
        LocalApi::request("DELETE" + large),
    };
}

} // namespace

TEST_CASE("short memory gives 503 and changes nothing") {
    constexpr size_t reserve_bytes = 65536, step_bytes = 24000;
    if (heap::use().live == 0) {
        return; // sanitizers have their own heap
    }
    Board board;
    size_t refusals = 0;
    for (const std::string &request : demanding_requests()) {
        INFO(request.substr(0, 260));
        int64_t status = 503;
        for (size_t free_bytes = 0; status == 503; free_bytes += step_bytes) {
            INFO(free_bytes);
            REQUIRE(free_bytes < 4'000'000);
            const uint64_t revision = board.world.store().revision();
            memory::set_reserve(reserve_bytes);
            heap::limit(heap::use().live + reserve_bytes + free_bytes);
            status = board.server.send(request);
            heap::limit(heap::unlimited);
            memory::set_reserve(0);
            CHECK((status < 400 || board.world.store().revision() == revision));
            refusals += status == 503 && contains(board.server.answer, "Retry-After: 1");
        }
        CHECK((status >= 200 && status < 500));
    }
    CHECK(refusals > 20);
}

TEST_CASE("a full journal refuses new objects, and takes updates and deletions") {
    Board board;
    size_t count = 0;
    for (const size_t bytes : {60000, 3000, 0}) {
        while (board.post_map(cat("m", count), bytes) == 201) {
            count++;
        }
        CHECK(contains(board.server.answer, R"("reason":"StorageFull","code":500)"));
    }
    CHECK(board.post_map("dry-run", 0, "?dryRun=All") == 500);
    CHECK(board.cluster.count(Kind::ConfigMap) == count);
    CHECK(board.server.send(LocalApi::request(cat("PATCH ", maps_path, "/m0"), R"({"data":{"a":"b"}})",
                                              "application/merge-patch+json")) == 200);
    CHECK(board.server.send(LocalApi::request(cat("DELETE ", maps_path, "/m0"))) == 200);
    CHECK(board.post_map("again") == 201);
}

TEST_CASE("a write that the journal does not take is a 500 and is undone") {
    Board board;
    CHECK(board.post_map("kept") == 201);
    board.world.flash.broken = true;
    CHECK(board.post_map("lost") == 500);
    CHECK(board.server.send(LocalApi::request(cat("GET ", maps_path, "/lost"))) == 404);
    CHECK(board.server.send(LocalApi::request(cat("GET ", maps_path, "/kept"))) == 200);
    CHECK(board.server.send(LocalApi::request("GET /readyz")) == 500);
}

TEST_CASE("users' writes are durable at once, controllers' within a second, and Leases never") {
    Board board;
    const char *key = "/registry/nodes/n";
    CHECK(board.server.send(LocalApi::request("POST /api/v1/nodes", R"({"metadata":{"name":"n"}})")) == 201);
    Value node = board.cluster.get(Kind::Node, "n");
    CHECK(board.world.stored(key) == api::version_of(node));
    CHECK(!board.cluster.create(Kind::Lease, named("l")));
    CHECK(!board.cluster.patch(node, make_json("{metadata:{labels:{a:'b'}}}"), "", &node));
    CHECK(board.world.stored(key) < api::version_of(node));
    board.world.clock.now += limits::journal_controller_flush_ms;
    const int syncs = board.world.flash.syncs;
    board.loop.run(board.until(
        [&] { return board.world.flash.syncs > syncs && board.world.stored(key) == api::version_of(node); }));
    CHECK(board.world.stored("/registry/leases/default/l") == 0);
}

TEST_CASE("a cluster at its capacity names the limit, which is higher with more PSRAM") {
    for (const size_t psram_bytes : {2 << 20, 8 << 20}) {
        Board board{api::Capacity(psram_bytes)};
        const auto fill = [&board](Kind kind, const char *spec) {
            for (int i = 0;; i++) {
                Value object = named(cat("o", i));
                object.set("spec", make_json(spec));
                if (const api::Failure failure = board.cluster.create(kind, object)) {
                    CHECK(failure.code() == 403);
                    return cat(after_last(failure.message(), ':'));
                }
            }
        };
        const bool is_large = psram_bytes > 2 << 20;
        CHECK(fill(Kind::Node, "{}") == " it holds at most 5 nodes");
        CHECK(fill(Kind::Pod, "{containers:[{name:'c',image:'m'}]}") ==
              cat(" it holds at most ", is_large ? 64 : 32, " pods"));
        CHECK(fill(Kind::ConfigMap, "null") == cat(" it holds at most ", is_large ? 900 : 500, " objects"));
        CHECK(!board.cluster.create(Kind::Lease, named("l")));
        CHECK(!board.cluster.remove(board.cluster.get(Kind::ConfigMap, "default/o0")));
        CHECK(board.post_map("again") == 201);
    }
}

TEST_CASE("Events are counted, combined, and dropped from the oldest on") {
    Board board;
    const Value subject = board.cluster.get(Kind::Namespace, "default");
    for (int i = 0; i < 30; i++) {
        board.cluster.record(subject, "test", "Normal", "First", cat("message ", i / 2));
    }
    Value counts;
    for (const Value &event : board.cluster.list(Kind::Event)) {
        counts.push(event["count"]);
    }
    CHECK(counts.dump() == "[2,2,2,2,2,2,2,2,2,2,10]");
    for (size_t i = 0; i < limits::cluster_events; i++) {
        board.cluster.record(subject, "test", "Normal", cat("Later", i), "message");
    }
    CHECK(board.cluster.count(Kind::Event) == limits::cluster_events);
    for (const Value &event : board.cluster.list(Kind::Event)) {
        CHECK(!event.is("reason", "First"));
    }
}

TEST_CASE("the controller queue merges keys, and retries a failure after a delay") {
    struct Recorder final : controllers::Controller {
        using Controller::Controller;
        api::Failure reconcile(std::string_view key) override {
            const bool fails = key == "failing" && !keys.contains(key);
            keys.push(key);
            return fails ? api::out_of_memory() : api::Failure();
        }
        Value keys;
    };
    Board board;
    Recorder &controller = board.cluster.add<Recorder>(board.cluster);
    for (const char *key : {"failing", "a", "dropped", "a"}) {
        controller.add(key);
    }
    controller.drop("dropped");
    controller.add_after("a", 3'600'000);
    controller.add_after("later", 3'600'000);
    const uint64_t began_ms = board.loop.now_ms();
    board.loop.run(board.until([&] { return controller.keys.size() >= 3; }));
    CHECK(join(controller.keys, " ") == "failing a failing");
    CHECK(board.loop.now_ms() >= began_ms + 100);
}
