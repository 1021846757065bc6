// Connections, and what is said on them.
#include "kube32/net/server.hpp"

#include "work_ticket.hpp"

#include "kube32/async/signal.hpp"
#include "kube32/base/memory.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/platform/system.hpp"

#include <array>

namespace kube32::net {

namespace {

constexpr uint32_t full_ms = 50;
constexpr uint32_t look_ms = 250;
constexpr uint64_t forever_ms = uint64_t(1) << 60;
constexpr size_t session_bytes = 3072; // of heap for an idle TLS connection
constexpr uint64_t safe_ms = 1000;     // a client that was silent for less keeps its place
// A further client waits this long for another's session to close, which a stream's does not.
constexpr uint64_t replace_wait_ms = 2000;
// A write also waits for the node's own heap and for lost segments, so its client gets this much longer.
constexpr uint64_t write_grace_ms = 4000;

uint32_t status_of(Fault fault) {
    switch (fault) {
    case Fault::version:
        return 505;
    case Fault::coding:
        return 501;
    case Fault::headers:
        return 431;
    default:
        return 400;
    }
}

// A request for a pod that calls its neighbors, such as a page's refresh, takes twice as much as others.
bool lacks_heap_for_pod_request() {
    return limits::tls_full_records == 0 &&
           !memory::has_free(memory::Work::queues, 2 * WorkTicket::request_bytes);
}

// The node's own requests free memory as they end, so they go first for a while. The ticket has begun again
// when this returns.
async::Task<void> wait_for_backlog(async::Loop &loop, WorkTicket &ticket) {
    constexpr uint64_t most_wait_ms = 2500;
    constexpr uint32_t round_ms = 100;
    const uint64_t until_ms = loop.now_ms() + most_wait_ms;
    bool has_backlog = true;
    while (has_backlog && lacks_heap_for_pod_request() && loop.now_ms() < until_ms) {
        ticket.release();
        const uint64_t round_end_ms = loop.now_ms() + round_ms;
        co_await WorkTicket::yield_to_others(loop, round_ms);
        has_backlog = loop.now_ms() >= round_end_ms;
        if (!ticket.take(loop, WorkTicket::request_bytes)) {
            co_await ticket.wait(loop);
        }
    }
}

// Reads the rest of a request's body, so that its sender sees the response.
async::Task<void> discard_body(Reader &reader) {
    std::array<uint8_t, 512> piece;
    int32_t got = 1;
    while (got > 0) {
        got = co_await reader.body(piece);
    }
}

} // namespace

bool Exchange::count_for(SocketBudget::Owner owner) {
    if (connection_ == nullptr || is_local()) {
        return true;
    }
    if (connection_->owner == SocketBudget::Owner::evicted) { // it reads only what has already arrived
        close_after();
        return reader_.body_is_read();
    }
    return connection_->budget->assign(*connection_, owner);
}

async::Task<int32_t> Exchange::read(MutableBytes into) {
    if (request.expects_continue && !continued_ && !has_begun() && !reader_.body_is_read()) {
        continued_ = true;
        const bool sent = co_await stream_.write(as_bytes("HTTP/1.1 100 Continue\r\n\r\n"));
        gone_ = gone_ || !sent;
    }
    if (connection_ != nullptr && !reader_.body_is_read()) {
        const auto in_time = co_await async::within(*loop_, limits::api_read_stall_ms, reader_.body(into));
        has_stalled_ = !in_time;
        co_return in_time.value_or(-1);
    }
    const int32_t got = co_await reader_.body(into);
    co_return got;
}

async::Task<Exchange::Got> Exchange::read_all(std::string &into, size_t most) {
    into.clear();
    if (request.body.kind == Framing::Kind::length) {
        if (request.body.length > most) {
            co_return Got::too_large;
        }
        if (!memory::has_room_for(into, size_t(request.body.length))) {
            co_return Got::no_room;
        }
    }
    std::array<uint8_t, 256> piece;
    while (true) {
        const int32_t got = co_await read(piece);
        if (got <= 0) {
            is_broken_ = got < 0;
            co_return got == 0 ? Got::whole : Got::broken;
        }
        if (into.size() + size_t(got) > most) {
            co_return Got::too_large;
        }
        if (!memory::has_room_for(into, size_t(got))) {
            co_return Got::no_room;
        }
        into.append(reinterpret_cast<const char *>(piece.data()), size_t(got));
    }
}

void Exchange::begin(uint32_t status) {
    status_ = status;
    keeps_ = keeps_ && request.keep;
    empty_ = request.method == "HEAD" || status == 204 || status == 304;
    std::string line("HTTP/1.1 ");
    Field(unsigned(status)).append_to(line);
    line += ' ';
    line += reason_phrase(status);
    writer_.begin(line);
    if (const uint64_t now_us = connection_ == nullptr ? 0 : platform::unix_us()) {
        writer_.header("Date", http_date(now_us / 1000000));
    }
}

// A body that nobody has read ends the connection: what follows it cannot be told from it.
void Exchange::end_head() {
    if (!keeps_ || !reader_.body_is_read()) {
        keeps_ = false;
        writer_.header("Connection", "close");
    }
}

void Exchange::body_of(uint64_t length) {
    end_head();
    unsent_bytes_ = empty_ ? 0 : length;
    if (status_ == 204 || status_ == 304) {
        writer_.no_body();
    } else {
        writer_.body_of(length);
    }
}

void Exchange::body_in_pieces() {
    end_head();
    unsent_bytes_ = empty_ ? 0 : UINT64_MAX;
    if (empty_) {
        writer_.no_body();
    } else {
        writer_.body_in_chunks();
    }
}

// A client that has the last byte may send its next request at once. That can cancel the handler before it
// calls `end`, and must not close the connection.
void Exchange::record_write(bool is_sent, size_t body_bytes) {
    gone_ = gone_ || !is_sent;
    unsent_bytes_ -= body_bytes;
    ended_ = unsent_bytes_ == 0;
}

async::Task<bool> Exchange::write(Bytes piece) {
    if (!empty_ && !gone_ && !piece.empty()) {
        const bool sent = co_await writer_.write(piece);
        record_write(sent, piece.size());
    }
    co_return !gone_;
}

async::Task<bool> Exchange::flush() {
    const bool sent = !gone_ && co_await writer_.flush();
    record_write(sent, 0);
    co_return sent;
}

async::Task<bool> Exchange::end() {
    const bool sent = !gone_ && co_await writer_.end();
    gone_ = !sent;
    ended_ = true;
    co_return sent;
}

async::Task<bool> Exchange::answer(uint32_t status, std::string_view type, std::string_view body) {
    if (!has_begun()) {
        begin(status);
    }
    header("Content-Type", type);
    body_of(body.size());
    const bool written = co_await write(as_bytes(body));
    const bool sent = written && co_await end();
    co_return sent;
}

async::Task<void> Handler::refuse_malformed(Exchange &exchange, uint32_t status) {
    co_await exchange.answer(status, "text/plain", reason_phrase(status));
}

void Server::open(PipePort &port) {
    pipe_ = &port;
    port.server = this;
}

void Server::close() {
    if (pipe_ != nullptr) {
        std::exchange(pipe_, nullptr)->server = nullptr;
    }
    tasks_.close();
    listener_.close();
}

Error Server::open(const std::string &host, uint16_t port) {
    Error error = listener_.open(host, port);
    if (!error) {
        tasks_.spawn(accept());
    }
    return error;
}

async::Task<void> Server::accept() {
    while (true) {
        co_await listener_.called();
        Socket socket;
        if (has_small_sessions()) { // a refused peer must neither wait nor evict another
            socket = co_await listener_.accept();
            if (!tls_->admits(loop_, socket)) {
                socket = Socket();
                co_await loop_.fair_turn();
                continue;
            }
        }
        const uint64_t until_ms = loop_.now_ms() + replace_wait_ms;
        while (must_replace_session() && loop_.now_ms() < until_ms) {
            WorkTicket::want_heap(loop_);
            co_await loop_.sleep(full_ms);
        }
        while (!admits()) {
            co_await loop_.sleep(full_ms);
        }
        if (!socket) {
            socket = co_await listener_.accept();
        }
        tasks_.spawn(serve(std::move(socket)));
    }
}

bool Server::admits() {
    if (budget_ != nullptr) {
        return budget_->admits();
    }
    // Where memory is short one client at a time learns that.
    const size_t open = tasks_.size() - handler_.uncounted();
    const bool lacks_session_memory = has_small_sessions() && open > limits::tls_idle_connections &&
                                      !memory::has_free(memory::Work::queues, open * session_bytes);
    const bool is_full =
        lacks_session_memory || open > (memory::has_room(memory::Work::keeps, 0) ? connections_ : 1);
    if (is_full) {
        make_room();
    }
    return !is_full;
}

// Closes the connection that has kept the server waiting longest, so that another client can connect.
void Server::make_room() {
    Silent *longest = nullptr;
    silent_.each([&longest](async::Waiter &waiter) {
        auto &silent = static_cast<Silent &>(waiter);
        if (longest == nullptr || silent.since_ms < longest->since_ms) {
            longest = &silent;
        }
    });
    if (longest != nullptr && loop_.now_ms() >= longest->since_ms + safe_ms && longest->stream.is_quiet()) {
        longest->leave();
        longest->is_evicted = true;
        longest->stream.hang_up();
    }
}

void Server::close_spare() {
    size_t idle = 0;
    silent_.each([&idle](async::Waiter &) { idle++; });
    if (idle > 1) {
        make_room();
    }
}

// On a short heap, a third session would take what the requests of the other two need. Those count too,
// because clients come in bursts, and a session has no memory before its handshake.
bool Server::must_replace_session() const {
    const size_t connections = tasks_.size() - 1; // one task accepts
    const bool is_further = has_small_sessions() && connections >= limits::tls_idle_connections;
    const size_t needed_bytes = limits::tls_handshake_bytes + connections * session_bytes;
    return is_further && !memory::has_free(memory::Work::queues, needed_bytes);
}

// The last connection stays, because its client would replace it at once.
bool Server::must_close_session() const {
    const size_t connections = tasks_.size() - 1; // one task accepts
    return has_small_sessions() && connections > 1 && WorkTicket::is_heap_wanted(loop_);
}

// Until the client says something, or has gone; false when it takes too long, or its memory is needed.
async::Task<bool> Server::wait_for(Stream &stream, uint64_t most_ms) {
    Silent silent(stream, loop_.now_ms());
    silent_.add(silent);
    const uint64_t step_ms = has_small_sessions() ? safe_ms : most_ms;
    bool comes = false;
    do {
        comes = co_await async::within(loop_, step_ms, stream.readable());
    } while (!comes && loop_.now_ms() - silent.since_ms < most_ms && !must_close_session());
    co_return comes && !silent.is_evicted; // a request that arrives now could be read only in part
}

async::Task<void> Server::serve(Socket socket) {
    // A client that is slow to send a request, or to take the response, can be evicted like an idle one.
    class EvictableStream final : public Stream {
      public:
        EvictableStream(Server &server, Socket socket)
            : server_(server), tcp_(server.loop_, std::move(socket)) {}
        async::Task<int32_t> read(MutableBytes into) override {
            if (!request_since_ms_) {
                request_since_ms_ = server_.loop_.now_ms();
            }
            Silent silent(tcp_, *request_since_ms_);
            server_.silent_.add(silent);
            const int32_t got = co_await tcp_.read(into);
            co_return silent.is_evicted ? -1 : got;
        }
        async::Task<bool> write(Bytes data) override {
            request_since_ms_.reset();
            Silent silent(tcp_, server_.loop_.now_ms() + write_grace_ms);
            server_.silent_.add(silent);
            const bool is_sent = co_await tcp_.write(data);
            co_return is_sent && !silent.is_evicted;
        }
        async::Task<void> readable() override { return tcp_.readable(); }
        bool is_quiet() override { return tcp_.is_quiet(); }
        bool has_peer() override { return tcp_.has_peer(); }
        void reset_on_close() override { tcp_.reset_on_close(); }
        bool was_reset() override { return tcp_.was_reset(); }
        void hang_up() override { tcp_.hang_up(); }
        std::string peer_address() const override { return tcp_.peer_address(); }

      private:
        Server &server_;
        TcpStream tcp_;
        std::optional<uint64_t> request_since_ms_; // a request has its time in all, however it trickles in
    };

    SocketBudget::Connection connection;
    connection.socket = socket.number();
    connection.idle_since_ms = loop_.now_ms();
    if (budget_ != nullptr) {
        budget_->add(connection);
    }
    std::unique_ptr<Stream> stream;
    const bool is_port_of_pods = tls_ == nullptr && idle_ms_ != 0;
    if (is_port_of_pods) {
        stream = std::make_unique<EvictableStream>(*this, std::move(socket));
    } else if (tls_ == nullptr) {
        stream = std::make_unique<TcpStream>(loop_, std::move(socket));
    } else {
        auto plain = std::make_unique<TcpStream>(loop_, std::move(socket));
        const bool speaks = co_await wait_for(*plain, limits::api_handshake_ms);
        if (!speaks) {
            co_return;
        }
        connection.idle_since_ms.reset();
        auto opened =
            co_await async::within(loop_, limits::api_handshake_ms, tls_->open(loop_, plain->take(), {}));
        if (!opened || !*opened) {
            co_return;
        }
        stream = std::move(**opened);
    }
    if (budget_ != nullptr) {
        stream->set_write_deadline(limits::stream_write_stall_ms);
    }
    co_await serve_all(*stream, connection);
}

async::Task<void> Server::serve_pipe(std::unique_ptr<Stream> stream) {
    SocketBudget::Connection connection;
    connection.owner = SocketBudget::Owner::local;
    co_await serve_all(*stream, connection);
    stream.reset(); // a parameter would live until the loop's next turn
}

async::Task<void> Server::serve_all(Stream &stream, SocketBudget::Connection &connection) {
    Reader reader(stream, limits::api_header_bytes);
    bool more = true;
    while (more && connection.owner != SocketBudget::Owner::evicted) {
        more = co_await serve_one(stream, reader, budget_ == nullptr ? nullptr : &connection);
    }
}

async::Task<void> Server::handle(Exchange &exchange) {
    if (!handler_.ends_with_client(exchange.request)) {
        co_await handler_.handle(exchange);
        co_return;
    }
    if (exchange.stream_.was_reset()) { // its sender gave up before it was read
        exchange.gone_ = true;
        co_return;
    }
    async::Signal done(loop_);
    async::Tasks work(loop_);
    const auto answer = [](Handler &handler, Exchange &what, async::Signal &signal) -> async::Task<void> {
        co_await handler.handle(what);
        signal.set();
    };
    const auto wait = [](async::Signal &signal) -> async::Task<void> { co_await signal.wait(); };
    work.spawn(answer(handler_, exchange, done));
    while (!done.is_set() && !exchange.gone_ && !exchange.reader_.body_is_read()) {
        co_await async::within(loop_, look_ms, wait(done));
    }
    if (!done.is_set()) {
        // The handler ends as soon as its client leaves. Waiting for that costs nothing.
        const auto departure = [](Exchange &of, async::Signal &signal) -> async::Task<void> {
            while (!of.gone_ && of.stream_.is_quiet()) {
                co_await of.stream_.readable();
            }
            if (of.ended_ || !of.is_awaited()) { // otherwise the client has pipelined its next request
                signal.set();
            }
        };
        work.spawn(departure(exchange, done));
        co_await done.wait();
    }
}

async::Task<bool> Server::serve_one(Stream &stream, Reader &reader, SocketBudget::Connection *connection) {
    if (connection != nullptr) {
        connection->idle_since_ms = loop_.now_ms();
    }
    reader.rest();
    if (!reader.has_more()) {
        const bool comes = co_await wait_for(stream, idle_ms_ == 0 ? forever_ms : idle_ms_);
        if (!comes) {
            co_return false;
        }
    }
    WorkTicket ticket;
    if (!ticket.take(loop_, WorkTicket::request_bytes)) {
        co_await ticket.wait(loop_);
    }
    if (lacks_heap_for_pod_request()) {
        co_await wait_for_backlog(loop_, ticket);
    }
    const bool stays_open = co_await respond(stream, reader, connection);
    co_return stays_open;
}

// A task of its own, so that a connection has its frame neither while it is idle nor while it waits in line.
async::Task<bool> Server::respond(Stream &stream, Reader &reader, SocketBudget::Connection *connection) {
    std::string text;
    const auto found = co_await async::within(loop_, limits::api_read_stall_ms, reader.head(text));
    if (!found || *found == Reader::Found::end || *found == Reader::Found::broken) {
        co_return false;
    }
    RequestHead request;
    const bool whole = *found == Reader::Found::head;
    const Fault fault = whole ? read_request(text, limits::api_header_count, request) : Fault::headers;
    reader.begin_body(fault == Fault::none ? request.body : Framing());
    Exchange exchange(stream, reader, request);
    if (connection != nullptr) {
        connection->idle_since_ms.reset();
        exchange.connection_ = connection;
        exchange.loop_ = &loop_;
    }
    if (must_close_session()) {
        exchange.close_after();
    }
    if (fault != Fault::none) {
        exchange.close_after();
        co_await handler_.refuse_malformed(exchange, status_of(fault));
    } else {
        co_await handle(exchange);
        if (!exchange.has_begun() && exchange.is_awaited()) {
            const uint32_t status = exchange.is_broken_ ? 400 : 500;
            co_await exchange.answer(status, "text/plain", reason_phrase(status));
        }
    }
    if (!reader.body_is_read()) {
        co_await async::within(loop_, limits::api_linger_ms, discard_body(reader));
    }
    co_return exchange.keeps();
}

} // namespace kube32::net
