// HTTP over real sockets: strict heads, bodies both ways, TLS with names, tasks that are dropped.
#include "kube32/async/signal.hpp"
#include "kube32/async/tasks.hpp"
#include "kube32/net/client.hpp"
#include "kube32/net/server.hpp"

#include "../testing.hpp"

#include <array>
#include <thread>

#include <netinet/in.h>
#include <sys/socket.h>

using namespace kube32;
using namespace kube32::net;
using async::Loop;
using async::Task;

namespace {

// Answers with what was asked for.
class Echo final : public Handler {
  public:
    Task<void> handle(Exchange &exchange) override {
        std::string body;
        const Exchange::Got got = co_await exchange.read_all(body, 100000);
        if (got != Exchange::Got::whole) {
            co_await exchange.answer(got == Exchange::Got::too_large ? 413 : 400, "text/plain", "");
            co_return;
        }
        exchange.begin(200);
        exchange.body_in_pieces();
        std::string first(exchange.request.method);
        first += ' ';
        first += exchange.request.target;
        first += ' ';
        const bool begun = co_await exchange.write(as_bytes(first));
        const bool written = begun && co_await exchange.write(as_bytes(body));
        if (written) {
            co_await exchange.end();
        }
    }
};

Task<void> talk(Loop &loop, uint16_t port, std::string text, std::string &answer) {
    auto socket = co_await connect(loop, "127.0.0.1", port);
    REQUIRE(bool(socket));
    TcpStream stream(loop, std::move(*socket));
    const bool sent = co_await stream.write(as_bytes(text));
    CHECK(sent);
    std::array<uint8_t, 256> piece;
    int32_t got = 1;
    while (got > 0) {
        got = co_await stream.read(piece);
        answer.append(reinterpret_cast<const char *>(piece.data()), size_t(std::max(got, 0)));
    }
}

// What a server says to these bytes, until it closes the connection.
std::string said_to(std::string text) {
    Loop loop;
    Echo echo;
    Server server(loop, echo, nullptr);
    REQUIRE(!server.open("127.0.0.1", 0));
    std::string answer;
    loop.run(talk(loop, server.port(), std::move(text), answer));
    return answer;
}

std::string status(const std::string &answer) {
    return answer.substr(0, 12);
}

} // namespace

TEST_CASE("a request is answered, and the connection serves the next one") {
    const std::string answer = said_to("POST /a HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\nabc"
                                       "GET /b HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
    CHECK(answer ==
          "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n8\r\nPOST /a \r\n3\r\nabc\r\n0\r\n\r\n"
          "HTTP/1.1 200 OK\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n7\r\nGET /b "
          "\r\n0\r\n\r\n");
}

TEST_CASE("a body in chunks is read, with what stands behind the last one") {
    const std::string answer =
        said_to("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\nConnection: close\r\n\r\n"
                "3;x=y\r\nabc\r\nA\r\n0123456789\r\n0\r\nTrailer: z\r\n\r\n");
    CHECK(answer.find("abc0123456789") != answer.npos);
    std::string endless = "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\nConnection: close\r\n\r\n0\r\n";
    for (int i = 0; i < 100; i++) {
        endless += "Trailer: z\r\n";
    }
    CHECK(status(said_to(endless + "\r\n")) == "HTTP/1.1 400");
}

TEST_CASE("what two programs could read in two ways is refused") {
    for (const char *text : {
             "GET / HTTP/1.1\nHost: x\n\n\r\n\r\n",
             "GET / HTTP/1.1\r\nHost : x\r\n\r\n",
             "GET / HTTP/1.1\r\nHost: x\r\n folded\r\n\r\n",
             "GET  / HTTP/1.1\r\n\r\n",
             "GET /a b HTTP/1.1\r\n\r\n",
             "POST / HTTP/1.1\r\nContent-Length: 3\r\nTransfer-Encoding: chunked\r\n\r\n",
             "POST / HTTP/1.1\r\nContent-Length: 3\r\nContent-Length: 3\r\n\r\nabc",
             "POST / HTTP/1.1\r\nContent-Length: +3\r\n\r\nabc",
             "POST / HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n",
             "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\nConnection: "
             "close\r\n\r\n3\r\nabcd\r\n0\r\n\r\n",
             "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\nConnection: "
             "close\r\n\r\n-3\r\nabc\r\n0\r\n\r\n",
         }) {
        CAPTURE(text);
        CHECK(status(said_to(text)) == "HTTP/1.1 400");
    }
    CHECK(status(said_to("GET / HTTP/2.0\r\n\r\n")) == "HTTP/1.1 505");
    CHECK(status(said_to("POST / HTTP/1.1\r\nTransfer-Encoding: gzip\r\n\r\n")) == "HTTP/1.1 501");
    CHECK(status(said_to("GET / HTTP/1.1\r\nLong: " + std::string(100000, 'x') + "\r\n\r\n")) ==
          "HTTP/1.1 431");
}

TEST_CASE("a client that waits for a word before it sends its body gets it") {
    const std::string answer =
        said_to("POST / HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 1\r\nConnection: close\r\n\r\na");
    CHECK(answer.substr(0, 25) == "HTTP/1.1 100 Continue\r\n\r\n");
}

TEST_CASE("a body that is too large gets an answer all the same") {
    const std::string answer =
        said_to("POST / HTTP/1.1\r\nContent-Length: 200000\r\n\r\n" + std::string(200000, 'x'));
    CHECK(status(answer) == "HTTP/1.1 413");
}

namespace {

Task<void> ask_twice(Loop &loop, Place place) {
    Client client(loop, std::move(place));
    for (const char *body : {"one", "two"}) {
        auto response = co_await client.ask({"POST", "/x", {}, "text/plain", body});
        REQUIRE_MESSAGE(bool(response), std::string(response.error().text()));
        std::string got;
        const bool whole = co_await response->read_all(got, 1000);
        CHECK(whole);
        CHECK(got == std::string("POST /x ") + body);
    }
}

} // namespace

TEST_CASE("a client keeps its connection") {
    Loop loop;
    Echo echo;
    Server server(loop, echo, nullptr);
    REQUIRE(!server.open("127.0.0.1", 0));
    loop.run(ask_twice(loop, {"127.0.0.1", server.port(), nullptr, ""}));
    auto silent = [](Loop &loop_, uint16_t port) -> Task<void> {
        Client client(loop_, {"127.0.0.1", port, nullptr, ""});
        auto response = co_await client.ask({});
        CHECK(!response);
    };
    server.close();
    loop.run(silent(loop, server.port()));
}

TEST_CASE("a task that takes too long is dropped with all that it waits for") {
    struct Left {
        bool &flag;
        ~Left() { flag = true; }
    };
    Loop loop;
    bool left = false;
    const auto wait = [](Loop &on, bool &flag) -> Task<int> {
        const Left mark{flag};
        co_await on.sleep(3600000);
        co_return 1;
    };
    const auto test = [&](Loop &on, bool &flag) -> Task<void> {
        const auto late = co_await async::within(on, 5, wait(on, flag));
        CHECK(!late);
        CHECK(flag);
    };
    loop.run(test(loop, left));
}

namespace {

// Takes for ever, and says when it is dropped.
class Sleeper final : public Handler {
  public:
    explicit Sleeper(Loop &loop) : begun(loop), dropped(loop) {}
    Task<void> handle(Exchange &) override {
        struct Left {
            async::Signal &signal;
            ~Left() { signal.set(); }
        };
        const Left left{dropped};
        begun.set();
        co_await dropped.wait();
    }
    bool ends_with_client(const RequestHead &) const override { return true; }
    async::Signal begun;
    async::Signal dropped;
};

Task<void> ask_and_leave(Loop &loop, uint16_t port, Sleeper &sleeper) {
    {
        auto socket = co_await connect(loop, "127.0.0.1", port);
        REQUIRE(bool(socket));
        TcpStream stream(loop, std::move(*socket));
        co_await stream.write(as_bytes("GET / HTTP/1.1\r\nHost: x\r\n\r\n"));
        co_await sleeper.begun.wait();
    }
    co_await sleeper.dropped.wait();
}

} // namespace

TEST_CASE("a server notices that a client has gone while its request is worked on") {
    Loop loop;
    Sleeper sleeper(loop);
    Server server(loop, sleeper, nullptr);
    REQUIRE(!server.open("127.0.0.1", 0));
    loop.run(ask_and_leave(loop, server.port(), sleeper));
}

TEST_CASE("a request whose connection was reset before it was read does not run") {
    struct Recorder final : Handler {
        Task<void> handle(Exchange &exchange) override {
            targets += exchange.request.target;
            co_await exchange.answer(200, "text/plain", "");
        }
        bool ends_with_client(const RequestHead &) const override { return true; }
        std::string targets;
    };
    Loop loop;
    Recorder handler;
    Server server(loop, handler, nullptr);
    REQUIRE(!server.open("127.0.0.1", 0));
    const auto test = [&]() -> Task<void> {
        {
            auto socket = co_await connect(loop, "127.0.0.1", server.port());
            REQUIRE(bool(socket));
            const std::string_view request = "GET /abandoned HTTP/1.1\r\nHost: x\r\n\r\n";
            send(socket->number(), request.data(), request.size(), 0);
            socket->reset_on_close();
        }
        std::string answer;
        co_await talk(loop, server.port(), "GET /later HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n",
                      answer);
    };
    loop.run(test());
    CHECK(handler.targets == "/later");
}

TEST_CASE("a client may send its next request before the handler of a complete response returns") {
    struct Lingering final : Handler {
        explicit Lingering(Loop &loop) : never(loop) {}
        Task<void> handle(Exchange &exchange) override {
            const std::string_view body = exchange.request.target == "/empty" ? "" : "body";
            exchange.begin(200);
            exchange.body_of(body.size());
            co_await exchange.flush();
            co_await exchange.write(as_bytes(body));
            co_await never.wait();
        }
        bool ends_with_client(const RequestHead &) const override { return true; }
        async::Signal never;
    };
    Loop loop;
    Lingering handler(loop);
    SocketBudget budget(loop, 2, 2);
    Server server(loop, handler, nullptr, budget);
    REQUIRE(!server.open("127.0.0.1", 0));
    const auto test = [&]() -> Task<void> {
        auto socket = co_await connect(loop, "127.0.0.1", server.port());
        REQUIRE(bool(socket));
        TcpStream stream(loop, std::move(*socket));
        for (const std::string_view start : {"GET /", "HEAD /", "GET /empty", "GET /"}) {
            const std::string request = std::string(start) + " HTTP/1.1\r\nHost: x\r\n\r\n";
            co_await stream.write(as_bytes(request));
            std::string response;
            while (!response.ends_with(start == "GET /" ? "body" : "\r\n\r\n")) {
                std::array<uint8_t, 256> piece;
                const int32_t got = co_await stream.read(piece);
                CHECK_MESSAGE(got > 0, "the connection was closed before ", start);
                if (got <= 0) {
                    co_return;
                }
                response += as_text(Bytes(piece).first(size_t(got)));
            }
        }
    };
    loop.run(test());
}

namespace {

Task<std::string> first_piece(Stream &stream) {
    std::array<uint8_t, 512> piece;
    const int32_t got = co_await stream.read(piece);
    co_return std::string(as_text(Bytes(piece).first(size_t(std::max(got, 0)))));
}

// A connection that has been served once, and has then been idle for long enough to be evicted.
Task<std::unique_ptr<TcpStream>> idle_connection(Loop &loop, uint16_t port) {
    auto socket = co_await connect(loop, "127.0.0.1", port);
    REQUIRE(bool(socket));
    auto stream = std::make_unique<TcpStream>(loop, std::move(*socket));
    co_await stream->write(as_bytes("HEAD / HTTP/1.1\r\nHost: x\r\n\r\n"));
    co_await first_piece(*stream);
    for (int turn = 0; turn < 30; turn++) {
        co_await loop.sleep(50);
    }
    co_return stream;
}

} // namespace

TEST_CASE("a request whose connection is evicted before its body arrives is refused, not malformed") {
    struct Budgeted final : Handler {
        Task<void> handle(Exchange &exchange) override {
            if (exchange.count_for(SocketBudget::Owner::user)) {
                co_await echo.handle(exchange);
            } else {
                co_await exchange.answer(429, "text/plain", "");
            }
        }
        Echo echo;
    };
    std::string_view head = "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 4\r\n\r\n";
    std::string_view expected = "HTTP/1.1 429";
    SUBCASE("with a body") {}
    SUBCASE("without a body it is served") {
        head = "GET / HTTP/1.1\r\nHost: x\r\n\r\n";
        expected = "HTTP/1.1 200";
    }
    Loop loop;
    Budgeted handler;
    SocketBudget budget(loop, 1, 1);
    Server server(loop, handler, nullptr, budget);
    REQUIRE(!server.open("127.0.0.1", 0));
    const auto test = [&]() -> Task<void> {
        const auto stream = co_await idle_connection(loop, server.port());
        co_await stream->write(as_bytes(head));
        CHECK(!budget.admits()); // evicts it before the server reads the head
        const std::string response = co_await first_piece(*stream);
        CHECK(response.substr(0, expected.size()) == expected);
        CHECK(response.find("Connection: close") != std::string_view::npos);
    };
    loop.run(test());
}

TEST_CASE("a full server does not cut off a request that arrives together with a new client") {
    Loop loop;
    Echo echo;
    Server server(loop, echo, nullptr, 0, 1);
    REQUIRE(!server.open("127.0.0.1", 0));
    const auto test = [&]() -> Task<void> {
        const auto stream = co_await idle_connection(loop, server.port());
        const Socket newcomer(::socket(AF_INET, SOCK_STREAM, 0));
        sockaddr_in address{};
        address.sin_family = AF_INET;
        address.sin_port = htons(server.port());
        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        // Blocking, so that the server finds both sockets ready in one turn.
        CHECK(::connect(newcomer.number(), reinterpret_cast<sockaddr *>(&address), sizeof address) == 0);
        co_await stream->write(as_bytes("POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 4\r\n\r\n"));
        co_await loop.sleep(20);
        co_await stream->write(as_bytes("body"));
        const std::string response = co_await first_piece(*stream);
        CHECK(response.substr(0, 12) == "HTTP/1.1 200");
    };
    loop.run(test());
}

TEST_CASE("clients that say nothing make room for others") {
    Loop loop;
    Echo echo;
    Server server(loop, echo, nullptr, 0, 2);
    REQUIRE(!server.open("127.0.0.1", 0));
    const auto test = [&]() -> Task<void> {
        std::vector<Socket> silent;
        for (int i = 0; i < 6; i++) {
            auto socket = co_await connect(loop, "127.0.0.1", server.port());
            REQUIRE(bool(socket));
            silent.push_back(std::move(*socket));
        }
        Client client(loop, {"127.0.0.1", server.port(), nullptr, ""});
        auto response = co_await client.ask({"GET", "/x", {}, "", ""});
        CHECK(bool(response));
    };
    loop.run(test());
}

TEST_CASE("who reads from a peer that is always quicker leaves others their turns") {
    int ends[2];
    REQUIRE(socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0);
    Loop loop;
    TcpStream peer(loop, Socket(ends[0]));
    TcpStream stream(loop, Socket(ends[1]));
    size_t turns = 0;
    const auto others = [](Loop &on, size_t &count) -> Task<void> {
        while (true) {
            count++;
            co_await on.turn_of_others();
        }
    };
    const auto read = [](Loop &on, TcpStream &from, TcpStream &into) -> Task<void> {
        const std::string all(40, 'x');
        co_await into.write(as_bytes(all));
        std::array<uint8_t, 1> piece;
        for (size_t got = 0; got < all.size(); got++) { // each is work, as a write to flash would be
            co_await from.read(piece);
            for (const uint64_t begun = on.now_ms(); on.now_ms() < begun + 2;) {
            }
        }
    };
    async::Tasks background(loop);
    background.spawn(others(loop, turns));
    loop.run(read(loop, stream, peer));
    CHECK(turns > 5);
}

TEST_CASE("messages of another thread arrive in order") {
    struct Note final : async::Message {
        Note(std::vector<int> &to, int what, async::Signal &signal) : all(to), number(what), last(signal) {}
        void arrive() override {
            all.push_back(number);
            if (number == 999) {
                last.set();
            }
        }
        std::vector<int> &all;
        int number;
        async::Signal &last;
    };
    Loop loop;
    async::Signal last(loop);
    std::vector<int> heard;
    std::thread sender([&] {
        for (int i = 0; i < 1000; i++) {
            loop.post(std::make_unique<Note>(heard, i, last));
        }
    });
    const auto wait = [](async::Signal &signal) -> Task<void> { co_await signal.wait(); };
    loop.run(wait(last));
    sender.join();
    REQUIRE(heard.size() == 1000);
    for (int i = 0; i < 1000; i++) {
        CHECK(heard[size_t(i)] == i);
    }
}
