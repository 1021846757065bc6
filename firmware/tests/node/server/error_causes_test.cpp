// Failures carry their causes, whatever their messages say.
#include "../../testing.hpp"
#include "../lone_node.hpp"
#include "test_ca.hpp"

#include "kube32/generated/messages_backup.hpp"
#include "kube32/json/json.hpp"
#include "kube32/net/tls.hpp"
#include "kube32/platform/heap.hpp"

namespace kube32::error_causes {
namespace {

using kubelet::testing::ApiServer;
using tests::create_ca;

async::Task<void> get(async::Loop &loop, net::Place place, client::Answer &into) {
    client::Api api(loop, std::move(place), "", "test");
    into = co_await api.get("/");
}

client::Answer answer_of(async::Loop &loop, const net::Place &place) {
    client::Answer answer;
    loop.run(get(loop, place, answer));
    return answer;
}

TEST_CASE("an Error keeps its cause when it moves") {
    Result<int> result = Error(ErrorKind::io, std::string("why")).with_cause(ErrorCause::tls);
    Error error;
    CHECK(error.cause() == ErrorCause::none);
    error = result.take_error();
    CHECK(error.cause() == ErrorCause::tls);
    CHECK(error.text() == "why");
}

TEST_CASE("truncated JSON has a cause, and other invalid JSON has none") {
    Json json;
    CHECK(Json::parse(R"({"a":)", json).cause() == ErrorCause::truncated_json);
    CHECK(Json::parse(R"({"a":})", json).cause() == ErrorCause::none);
}

TEST_CASE("a closed port has the cause connection_refused") {
    async::Loop loop;
    const net::Place closed = ApiServer(loop).place();
    CHECK(answer_of(loop, closed).cause == ErrorCause::connection_refused);
}

TEST_CASE("an untrusted certificate is told apart from other TLS failures") {
    async::Loop loop;
    const kubelet::testing::Folder folder;
    std::string ca, other_ca;
    net::Identity identity, unused;
    loop.run(create_ca(loop, folder.path + "/ca.pem", ca, identity));
    loop.run(create_ca(loop, folder.path + "/other.pem", other_ca, unused));
    const auto serving = net::Tls::for_api_server(ca, identity);
    const auto trusting = net::Tls::for_client(ca, nullptr),
               foreign = net::Tls::for_client(other_ca, nullptr);
    REQUIRE((serving && trusting && foreign));
    ApiServer handler(loop);
    net::Server server(loop, handler, serving->get());
    REQUIRE(!server.open("127.0.0.1", 0));
    const auto ask = [&](net::Tls *tls, const char *name) {
        return answer_of(loop, {"127.0.0.1", server.port(), tls, name});
    };

    CHECK(ask(trusting->get(), "server").ok());
    CHECK(ask(trusting->get(), "another").cause == ErrorCause::untrusted_certificate);
    CHECK(ask(foreign->get(), "server").explained() == text::backup::other_ca.text);
    CHECK(net::Tls::for_client("no certificate", nullptr).error().cause() == ErrorCause::tls);
}

TEST_CASE("only connections that lack memory begin a shortage, and a new connection ends it" *
          doctest::test_suite(tests::needs_counted_heap)) {
    async::Loop loop;
    const kubelet::testing::Folder folder;
    std::string ca;
    net::Identity identity;
    loop.run(create_ca(loop, folder.path + "/ca.pem", ca, identity));
    const auto trusting = net::Tls::for_client(ca, nullptr);
    net::Listener silent(loop);
    REQUIRE((trusting && !silent.open("127.0.0.1", 0)));
    memory::Shortage shortage(60000);
    const auto cause_of = [&](net::Place place) {
        place.shortage = &shortage;
        loop.run([](async::Loop &events) -> async::Task<void> { co_await events.sleep(2); }(loop));
        return answer_of(loop, place).cause;
    };
    const auto cause_with_little_heap = [&] {
        heap::limit(heap::use().live + 9500); // enough for the tasks, but not for a handshake
        const ErrorCause cause = cause_of({"127.0.0.1", silent.port(), trusting->get(), "server"});
        heap::limit(heap::unlimited);
        return cause;
    };

    const net::Place closed = ApiServer(loop).place();
    CHECK(cause_of(closed) == ErrorCause::connection_refused);
    CHECK(cause_with_little_heap() == ErrorCause::tls_memory);
    CHECK(cause_of(closed) == ErrorCause::connection_refused);
    CHECK(shortage.duration_ms() == 0);
    CHECK(cause_with_little_heap() == ErrorCause::tls_memory);
    CHECK(shortage.duration_ms() > 0);
    ApiServer server(loop);
    CHECK(cause_of(server.place()) == ErrorCause::none);
    CHECK(shortage.duration_ms() == 0);
}

TEST_CASE("a refusal of the plaintext listener is recognized by its cause") {
    async::Loop loop;
    ApiServer server(loop);
    const auto explained = [&](const char *status) {
        server.says = [status](auto, auto) { return ApiServer::Answer{403, status}; };
        return std::string(answer_of(loop, server.place()).explained());
    };
    CHECK(explained(R"({"message":"reworded","details":{"causes":[{"reason":"PlaintextRefused"}]}})") ==
          text::backup::revoked.text);
    CHECK(explained(R"({"message":"forbidden"})") == "forbidden");
}

} // namespace
} // namespace kube32::error_causes
