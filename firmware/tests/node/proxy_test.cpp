// Ways to the pods of Services: the route table, whose turn it is, requests that wait, paths that nobody
// passes on.
#include "kube32/base/memory.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/platform/heap.hpp"
#include "kube32/proxy/forwarder.hpp"
#include "kube32/proxy/ingress.hpp"
#include "kube32/proxy/paths.hpp"

#include "../../platform/common/profile.hpp"
#include "../../src/net/work_ticket.hpp"
#include "../testing.hpp"

using namespace kube32;
using namespace kube32::proxy;
using async::Loop;
using async::Task;

namespace {

const char *const table_text = R"({"ingresses": [], "services": [
    {"namespace": "shop", "name": "web-ui", "address": "10.96.0.7", "ports": [
        {"name": "http", "port": 80, "nodePort": 30080, "endpoints": [
            {"pod": "a", "node": "here"}, {"pod": "b", "node": "there"}]},
        {"name": "", "port": 81, "endpoints": []}]},
    {"namespace": "shop", "name": "moving", "sticky": true, "ports": [
        {"name": "", "port": 80, "waits": true, "endpoints": []}]}]})";

// Pods that answer with their name, or say for a while that they are frozen.
class Named final : public Pods {
  public:
    explicit Named(std::string place) : place_(std::move(place)) {}
    Task<PodAnswer> call(const std::string &, const std::string &pod, const PodRequest &) override {
        asked.push_back(place_ + " " + pod);
        PodAnswer answer;
        answer.fate = frozen_for-- > 0 ? Fate::soon : Fate::answered;
        answer.status = 200;
        answer.cause = pod;
        answer.body = in_words(200, pod).body;
        co_return answer;
    }
    std::vector<std::string> asked;
    int frozen_for = 0;

  private:
    const std::string place_;
};

struct Fixture {
    Fixture() { REQUIRE(!table.replace(table_text)); }
    PodAnswer send(std::string_view service, bool near_first = false, uint64_t wait_ms = 1u << 30) {
        PodRequest request;
        request.method = "GET";
        request.target = "/";
        request.near_first = near_first;
        PodAnswer found;
        const auto ask = [](Fixture &self, std::string name, const PodRequest &what, uint64_t until_ms,
                            PodAnswer &into) -> Task<void> {
            std::optional<ServicePort> port = self.table.find("shop", name, 0);
            into = co_await self.forwarder.send(std::move(*port), what, until_ms);
        };
        loop.run(ask(*this, std::string(service), request, loop.now_ms() + wait_ms, found));
        return found;
    }

    Loop loop;
    RouteTable table;
    Named local{"local"};
    Named remote{"remote"};
    Forwarder forwarder{loop, "here", local, remote, table};
};

} // namespace

TEST_CASE("a Service is found by its name, its address and its NodePort") {
    RouteTable table;
    REQUIRE(!table.replace(table_text));
    CHECK(table.find("shop", "web-ui", 0)->port == 80);
    CHECK(table.find("shop", "web-ui", 81)->endpoints.empty());
    CHECK(table.find("", "10.96.0.7", 80)->service == "web-ui");
    CHECK(table.of_node_port(30080)->service == "web-ui");
    CHECK(!table.find("shop", "web-ui", 82));
    CHECK(!table.find("other", "web-ui", 0));
    CHECK(!table.of_node_port(0));
    CHECK(table.node_ports() == std::vector<uint16_t>{30080});
    const auto variables = table.environment("shop");
    CHECK(variables.find("WEB_UI_SERVICE_HOST") == "10.96.0.7");
    CHECK(variables.find("WEB_UI_SERVICE_PORT") == "80");
    CHECK(variables.find("WEB_UI_PORT_81_TCP") == "tcp://10.96.0.7:81");
}

TEST_CASE("what is no table leaves the one from before") {
    RouteTable table;
    REQUIRE(!table.replace(table_text));
    for (const char *text : {"", "[]", "{}", R"({"services": [)", "{\"services\": null}"}) {
        CHECK(bool(table.replace(text)));
    }
    CHECK(table.of_node_port(30080));
    CHECK(!table.replace(R"({"services": [1, {"ports": 5}, {"ports": [{"port": "x", "endpoints": {}}]}]})"));
    CHECK(!table.of_node_port(30080));
}

TEST_CASE("a table that finds no memory is not reported as malformed" *
          doctest::test_suite(kube32::tests::needs_counted_heap)) {
    RouteTable table;
    REQUIRE(!table.replace(table_text));
    std::string text = R"({"services": []})";
    heap::limit(heap::use().live);
    const Error error = table.replace(std::move(text));
    heap::limit(heap::unlimited);
    CHECK(error.kind() == ErrorKind::memory);
    CHECK(table.of_node_port(30080));
}

TEST_CASE("pods have their turn, and those of the caller's node come first") {
    Fixture fixture;
    for (int i = 0; i < 4; i++) {
        CHECK(fixture.send("web-ui").is_answered());
    }
    CHECK(fixture.local.asked.size() == 2);
    CHECK(fixture.remote.asked.size() == 2);
    for (int i = 0; i < 4; i++) {
        fixture.send("web-ui", true);
    }
    CHECK(fixture.local.asked.size() == 6);
}

TEST_CASE("a request waits for pods that are frozen, and has waited") {
    Fixture fixture;
    fixture.local.frozen_for = 2;
    fixture.remote.frozen_for = 2;
    CHECK(fixture.send("web-ui").is_answered());
    CHECK(fixture.forwarder.waiting() == 0);
    CHECK(fixture.forwarder.held() == 1);
}

TEST_CASE("a request does not wait longer than its client") {
    Fixture fixture;
    CHECK(fixture.send("moving", false, 0).fate == Fate::soon);
}

TEST_CASE("Ingress rules rank as Kubernetes ranks them") {
    RouteTable table;
    REQUIRE(!table.replace(
        R"({"services": [{"namespace": "shop", "name": "own", "ports": [{"port": 80, "endpoints": []}]}],
        "ingresses": [{"namespace": "shop", "rules": [
            {"host": "", "path": "", "pathType": "Prefix", "service": "default", "port": 1},
            {"host": "*.example.org", "path": "/", "pathType": "Prefix", "service": "wild", "port": 2},
            {"host": "a.example.org", "path": "/", "pathType": "Prefix", "service": "root", "port": 3},
            {"host": "a.example.org", "path": "/api/", "pathType": "Prefix", "service": "api", "port": 4},
            {"host": "a.example.org", "path": "/api", "pathType": "Exact", "service": "exact", "port": 5}]}]})"));
    const auto service = [&table](std::string_view host, std::string_view path) {
        return match(table, host, path)->service;
    };
    CHECK(service("A.example.org:8080", "/x") == "root");
    CHECK(service("a.example.org", "/api/x") == "api");
    CHECK(service("a.example.org", "/apis") == "root");
    CHECK(service("b.example.org", "/api") == "wild");
    CHECK(service("b.a.example.org", "/") == "default");
    CHECK(service("own.shop.svc", "/") == "default");
}

TEST_CASE("no path leads out of a pod") {
    for (const char *path : {"/..", "/a/../b", "/%2e%2E/b", "/a%2f..", "/a%5C%2e", "/%00", "/."}) {
        CAPTURE(path);
        CHECK(!path_fault(path).empty());
    }
    for (const char *path : {"/", "/a..b/...", "/%41", "/100%", "//"}) {
        CAPTURE(path);
        CHECK(path_fault(path).empty());
    }
    CHECK(path_fault("/%ff") == "the path is not valid UTF-8");
}

TEST_CASE("a request that was held for long claims heap again, until its response has ended" *
          doctest::test_suite(kube32::tests::needs_counted_heap)) {
    Fixture fixture;
    REQUIRE(platform::choose_profile("board"));
    memory::set_reserve(1 << 20);
    heap::limit(heap::use().live + (1 << 19));
    {
        fixture.local.frozen_for = int(net::WorkTicket::claim_ms / limits::proxy_hold_retry_ms) + 1;
        fixture.remote.frozen_for = fixture.local.frozen_for;
        PodAnswer answer = fixture.send("web-ui");
        CHECK(answer.is_answered());
        net::WorkTicket other;
        CHECK(!other.take(fixture.loop, net::WorkTicket::request_bytes));
        other.release();
        answer = PodAnswer();
        CHECK(other.take(fixture.loop, net::WorkTicket::request_bytes));
    }
    heap::limit(heap::unlimited);
    memory::set_reserve(0);
    REQUIRE(platform::choose_profile("sim"));
}
