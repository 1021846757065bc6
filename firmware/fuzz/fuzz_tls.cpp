// Any bytes as TLS records. The first byte selects who receives them, the second how they are split.
//
// Keys and nonces are random, so recorded handshakes fail at their first signature. The last scenario
// therefore completes a real handshake before it injects the input.
#include "../platform/common/profile.hpp"
#include "../src/net/tls_records.hpp"
#include "turned_clock.hpp"

#include "kube32/async/tasks.hpp"
#include "kube32/net/tls.hpp"
#include "kube32/net/tls_support.hpp"

#include <mbedtls/x509_crt.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdlib>

using namespace kube32;
using namespace kube32::net;

namespace {

constexpr size_t header_bytes = 5;
constexpr size_t most_input_bytes = 40000; // fits in a socket's buffer
constexpr char name[] = "fuzz";
constexpr size_t receivers = 8;

void require(bool holds) {
    if (!holds) {
        std::abort();
    }
}

// What the reader must pass on: everything before an incomplete or oversized header.
size_t deliverable(Bytes input, size_t limit) {
    size_t at = 0;
    while (at + header_bytes <= input.size()) {
        const size_t body = size_t(input[at + 3]) << 8 | input[at + 4];
        if (body > limit) {
            break;
        }
        at += header_bytes + body;
    }
    return std::min(at, input.size());
}

// The socket delivers `piece` bytes at a time, and would block before each piece.
void check_reader(Bytes input, size_t limit, size_t piece, size_t buffer_bytes) {
    constexpr int would_block = -1;
    RecordReader reader(limit);
    Bytes left = input;
    bool blocks = false;
    std::vector<uint8_t> buffer(buffer_bytes), delivered;
    for (int got = would_block; got > 0 || got == would_block;) {
        got = reader.read(buffer, [&](MutableBytes into) {
            if ((blocks = !blocks)) {
                return would_block;
            }
            const size_t size = std::min({into.size(), left.size(), piece});
            std::copy_n(left.begin(), size, into.begin());
            left = left.subspan(size);
            return int(size);
        });
        delivered.insert(delivered.end(), buffer.begin(), buffer.begin() + std::max(got, 0));
    }
    require(std::ranges::equal(delivered, input.first(deliverable(input, limit))));
}

Identity self_signed() {
    Identity identity{"", request_certificate(name, name)->key};
    mbedtls_pk_context key;
    mbedtls_x509write_cert writer;
    mbedtls_pk_init(&key);
    mbedtls_x509write_crt_init(&writer);
    mbedtls_x509write_crt_set_md_alg(&writer, MBEDTLS_MD_SHA256);
    mbedtls_x509write_crt_set_subject_key(&writer, &key);
    mbedtls_x509write_crt_set_issuer_key(&writer, &key);
    std::array<unsigned char, 1024> pem{};
    require(parse_key(key, identity.key) == 0 &&
            mbedtls_x509write_crt_set_subject_name(&writer, "CN=fuzz") == 0 &&
            mbedtls_x509write_crt_set_issuer_name(&writer, "CN=fuzz") == 0 &&
            mbedtls_x509write_crt_set_validity(&writer, "20000101000000", "99991231235959") == 0 &&
            mbedtls_x509write_crt_pem(&writer, pem.data(), pem.size(), tls_random, nullptr) == 0);
    mbedtls_x509write_crt_free(&writer);
    mbedtls_pk_free(&key);
    identity.certificate = reinterpret_cast<const char *>(pem.data());
    return identity;
}

// A kubelet, an API server, a joining client and a client with credentials, each with and without PSRAM.
// They are kept, because parsing a key takes longer than most inputs.
Tls &receiver_for(size_t number) {
    static const Identity identity = self_signed();
    static std::array<std::unique_ptr<Tls>, receivers> kept;
    if (!kept[number]) {
        const std::string &ca = identity.certificate;
        auto made = number < 2   ? Tls::for_server(ca, identity)
                    : number < 4 ? Tls::for_api_server(ca, identity)
                    : number < 6 ? Tls::for_client("", nullptr)
                                 : Tls::for_client(ca, &identity);
        require(bool(made));
        kept[number] = std::move(*made);
    }
    return *kept[number];
}

std::pair<Socket, Socket> connected() {
    int ends[2];
    require(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends) == 0);
    return {Socket(ends[0]), Socket(ends[1])};
}

void send_and_end(int socket, Bytes input) {
    require(send(socket, input.data(), input.size(), MSG_NOSIGNAL) == ssize_t(input.size()));
    shutdown(socket, SHUT_WR);
}

async::Task<void> refuse_handshake(async::Loop &loop, Tls &tls, Bytes input) {
    auto ends = connected();
    send_and_end(ends.second.number(), input);
    const auto stream = co_await tls.open(loop, std::move(ends.first), "");
    require(!stream);
}

async::Task<void> connect_client(async::Loop &loop, Tls &client, Socket socket,
                                 std::unique_ptr<Stream> &into) {
    auto stream = co_await client.open(loop, std::move(socket), name);
    require(bool(stream));
    into = std::move(*stream);
}

// The input arrives once as application data, unchanged, and never as forged records.
async::Task<void> inject(async::Loop &loop, Tls &server, Tls &client, Bytes input, size_t buffer_bytes) {
    auto ends = connected();
    const int raw = ends.second.number();
    std::unique_ptr<Stream> sender;
    async::Tasks tasks(loop);
    tasks.spawn(connect_client(loop, client, std::move(ends.second), sender));
    auto receiver = co_await server.open(loop, std::move(ends.first), "");
    require(bool(receiver));
    while (!sender) {
        co_await loop.sleep(1);
    }
    const bool is_sent = co_await sender->write(input);
    require(is_sent);
    send_and_end(raw, input);
    std::vector<uint8_t> buffer(buffer_bytes), received;
    for (int32_t got = 1; got > 0;) {
        got = co_await (*receiver)->read(buffer);
        received.insert(received.end(), buffer.begin(), buffer.begin() + std::max(got, 0));
    }
    require(std::ranges::equal(received, input));
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static async::Loop loop;
    if (size < 2 || size > most_input_bytes) {
        return 0;
    }
    const Bytes input(data + 2, size - 2);
    const size_t piece = 1 + data[1] % 16 * 41;
    const size_t buffer_bytes = 1 + data[1] / 16 * 67;
    // A board without PSRAM runs one handshake at a time, so it cannot be both ends of a session.
    const bool is_session = data[0] == 0xFF;
    const bool is_small = !is_session && (data[0] & 1) != 0;
    require(platform::choose_profile(is_small ? "board" : "board-psram"));
    fuzz::turned_ns += 60'000'000'000; // past the rate limit for handshakes
    check_reader(input, is_small ? 2072 : UINT16_MAX, piece, buffer_bytes);

    if (is_session) {
        loop.run(inject(loop, receiver_for(0), receiver_for(6), input, buffer_bytes));
    } else if (data[0] < receivers) {
        loop.run(refuse_handshake(loop, receiver_for(data[0]), input));
    }
    return 0;
}
