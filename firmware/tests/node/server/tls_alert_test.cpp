// An alert that mbedTLS writes while it reads. On Linux, a session asserts that it holds its send buffer.
#include "../../testing.hpp"
#include "../lone_node.hpp"
#include "test_ca.hpp"

#include "kube32/async/tasks.hpp"
#include "kube32/net/tls.hpp"

#include <mbedtls/ssl.h>
#include <sys/socket.h>

#include <array>

namespace kube32::tls_alert {
namespace {

struct Peer {
    std::unique_ptr<net::Stream> stream;
    int socket = -1;
};

async::Task<void> open_session(async::Loop &loop, net::Tls &tls, net::Socket socket, std::string name,
                               Peer &peer) {
    peer.socket = socket.number();
    auto opened = co_await tls.open(loop, std::move(socket), std::move(name));
    REQUIRE(bool(opened));
    peer.stream = std::move(*opened);
}

async::Task<void> damage_a_record(async::Loop &loop, net::Tls &serving, net::Tls &dialing) {
    net::Listener listener(loop);
    REQUIRE(!listener.open("127.0.0.1", 0));
    auto dialed = co_await net::connect(loop, "127.0.0.1", listener.port());
    REQUIRE(bool(dialed));
    Peer server;
    Peer client;
    async::Tasks tasks(loop);
    net::Socket accepted = co_await listener.accept();
    tasks.spawn(open_session(loop, serving, std::move(accepted), "", server));
    co_await open_session(loop, dialing, std::move(*dialed), "server", client);
    while (!server.stream) {
        co_await loop.sleep(1);
    }

    const std::string record = std::string("\x17\x03\x03\x00\x20", 5) + std::string(0x20, 'x');
    REQUIRE(::send(server.socket, record.data(), record.size(), 0) == ssize_t(record.size()));
    std::array<uint8_t, 16> buffer{};
    const int32_t at_client = co_await client.stream->read(buffer);
    const int32_t at_server = co_await server.stream->read(buffer);
    CHECK(at_client == MBEDTLS_ERR_SSL_INVALID_MAC);
    CHECK(at_server == MBEDTLS_ERR_SSL_FATAL_ALERT_MESSAGE);
}

TEST_CASE("a TLS session holds a send buffer for the alert that answers a damaged record") {
    async::Loop loop;
    const kubelet::testing::Folder folder;
    std::string ca;
    net::Identity identity;
    loop.run(tests::create_ca(loop, folder.path + "/ca.pem", ca, identity));
    const auto serving = net::Tls::for_api_server(ca, identity);
    const auto dialing = net::Tls::for_client(ca, nullptr);
    REQUIRE((serving && dialing));
    loop.run(damage_a_record(loop, **serving, **dialing));
}

} // namespace
} // namespace kube32::tls_alert
