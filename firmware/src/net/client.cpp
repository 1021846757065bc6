// Requests, and connections that serve several of them.
#include "kube32/net/client.hpp"

#include "socket_calls.hpp"

#include "kube32/generated/names.hpp"
#include "work_ticket.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages_migration.hpp"

#include <algorithm>
#include <array>

namespace kube32::net {

struct Response::Connection {
    Connection(std::unique_ptr<Stream> opened, size_t most_head)
        : stream(std::move(opened)), reader(*stream, most_head) {}
    std::unique_ptr<Stream> stream;
    Reader reader;
    std::string head; // of the answer that is read
    bool used = false;
};

Response::Response(Client &client, std::unique_ptr<Connection> connection)
    : client_(&client), connection_(std::move(connection)) {}

Response::Response(Response &&) noexcept = default;

Response::~Response() {
    if (connection_ && head.status == 0) { // the request was abandoned, and must not arrive later
        connection_->stream->reset_on_close();
    }
    // While memory is short, requests with a timeout take turns on one connection.
    const uint32_t needs_bytes = client_->place_.spare_needs_bytes;
    const bool is_surplus =
        needs_bytes != 0 && !client_->timed_.empty() && !memory::has_free(memory::Work::queues, needs_bytes);
    const bool is_wanted = !is_surplus && client_->idle_.size() < client_->place_.most_idle;
    // Bytes after the body would be taken for the next response.
    if (connection_ && is_wanted && head.keep && connection_->reader.body_is_read() &&
        !connection_->reader.has_more()) {
        connection_->reader.rest();
        std::string().swap(connection_->head);
        connection_->used = true;
        client_->idle_.push_back(std::move(connection_));
        client_->has_idle_.set();
        client_->close_spare_if_short();
    }
}

async::Task<int32_t> Response::read(MutableBytes into) {
    return connection_->reader.body(into);
}

async::Task<bool> Response::read_all(std::string &into, size_t most) {
    into.clear();
    const bool is_known = head.body.kind == Framing::Kind::length;
    if (is_known && (head.body.length > most || !memory::has_room_for(into, size_t(head.body.length)))) {
        co_return false;
    }
    std::array<uint8_t, 512> piece;
    while (true) {
        const int32_t got = co_await read(piece);
        if (got <= 0) {
            co_return got == 0;
        }
        if (into.size() + size_t(got) > most || !memory::has_room_for(into, size_t(got))) {
            co_return false;
        }
        into.append(reinterpret_cast<const char *>(piece.data()), size_t(got));
    }
}

Client::Client(async::Loop &loop, Place place) : loop_(loop), place_(std::move(place)) {}

Client::~Client() = default;

void Client::renew() {
    idle_.clear();
}

// A second idle TLS session only saves a handshake, and its memory may decide whether a pod starts.
void Client::close_spare_if_short() {
    if (place_.spare_needs_bytes != 0 && idle_.size() > 1 && loop_.now_ms() >= spare_until_ms_ &&
        !memory::has_free(memory::Work::queues, place_.spare_needs_bytes)) {
        idle_.erase(idle_.begin(), idle_.end() - 1);
    }
}

namespace {

// Only a TLS connection to a node of the cluster has such a server name.
usb_link::Purpose purpose_of(const Place &place) {
    const bool is_kubelet =
        place.tls != nullptr && !place.is_outside && place.server_name.ends_with(names::node_server_suffix);
    return is_kubelet ? usb_link::Purpose::kubelet : usb_link::Purpose::other;
}

void note_if_short(const Place &place, const Error &error, uint64_t now_ms) {
    const bool lacks_memory =
        error.cause() == ErrorCause::socket_memory || error.cause() == ErrorCause::tls_memory;
    if (lacks_memory && place.shortage != nullptr) {
        place.shortage->note_failure(now_ms);
    }
}

} // namespace

async::Task<Result<std::unique_ptr<Response::Connection>>> Client::connect() {
    if (place_.pipe != nullptr) {
        auto piped = net::connect(loop_, *place_.pipe);
        if (!piped) {
            co_return piped.take_error();
        }
        co_return std::make_unique<Response::Connection>(std::move(*piped), limits::api_header_bytes);
    }
    auto dialed = co_await async::within(loop_, place_.connect_ms,
                                         connect_for(purpose_of(place_), loop_, place_.host, place_.port));
    if (!dialed) {
        co_return Error(ErrorKind::io, "connection timed out");
    }
    Result<Socket> &socket = *dialed;
    if (!socket) {
        note_if_short(place_, socket.error(), loop_.now_ms());
        co_return socket.take_error();
    }
    std::unique_ptr<Stream> stream;
    if (place_.tls == nullptr) {
        stream = std::make_unique<TcpStream>(loop_, std::move(*socket));
    } else {
        auto opened = co_await place_.tls->open(loop_, std::move(*socket), place_.server_name);
        if (!opened) {
            note_if_short(place_, opened.error(), loop_.now_ms());
            co_return opened.take_error();
        }
        stream = std::move(*opened);
    }
    if (place_.shortage != nullptr) {
        place_.shortage->end();
    }
    co_return std::make_unique<Response::Connection>(std::move(stream), limits::api_header_bytes);
}

std::unique_ptr<Response::Connection> Client::take_idle() {
    while (!idle_.empty()) {
        std::unique_ptr<Response::Connection> connection = std::move(idle_.back());
        idle_.pop_back();
        if (connection->stream->is_quiet()) { // else the server has closed it, or sent more than its response
            return connection;
        }
    }
    return nullptr;
}

async::Task<Result<std::unique_ptr<Response::Connection>>> Client::reuse_or_connect() {
    async::Waiter place;
    in_line_.add(place);
    const async::Turn::Taken turn = co_await connecting_.take();
    const auto wait = [](async::Signal &signal) -> async::Task<void> { co_await signal.wait(); };
    // A further connection would take what others need. The busy ones may be streams, so the wait ends.
    const uint32_t factor = memory::has_free(memory::Work::grows, limits::tls_handshake_bytes)    ? 1
                            : memory::has_free(memory::Work::queues, limits::tls_handshake_bytes) ? 4
                                                                                                  : 12;
    uint64_t until_ms = loop_.now_ms() + uint64_t(place_.reuse_wait_ms) * factor;
    const auto must_wait = [this] { return idle_.empty() || !borrowers_.empty(); };
    for (uint64_t now_ms; must_wait() && (now_ms = loop_.now_ms()) < until_ms;) {
        constexpr uint64_t look_ms = 20;
        has_idle_.clear();
        co_await async::within(loop_, std::min(until_ms - now_ms, look_ms), wait(has_idle_));
        // A request with a timeout will release its connection, or its memory.
        const bool is_freed_soon = !timed_.empty() || !borrowers_.empty();
        if (is_freed_soon && !memory::has_free(memory::Work::grows, limits::tls_handshake_bytes)) {
            until_ms = loop_.now_ms() + place_.reuse_wait_ms;
        }
    }
    if (auto connection = take_idle()) {
        co_return std::move(connection);
    }
    place.leave();
    // While the server is slow, the next handshake would take more memory than the idle session.
    constexpr uint64_t spare_ms = 60000;
    spare_until_ms_ = loop_.now_ms() + spare_ms;
    auto made = co_await connect();
    co_return made;
}

async::Task<Client::Sent> Client::pump(BodySource &source, Writer &writer) {
    std::array<uint8_t, 2048> piece;
    while (true) {
        const int32_t got = co_await source.read(piece);
        if (got < 0) {
            co_return Sent::source_failed;
        }
        async::Task<bool> step = got == 0 ? writer.end() : writer.write(Bytes(piece).first(size_t(got)));
        const bool is_taken = co_await step;
        if (!is_taken || got == 0) {
            co_return is_taken ? Sent::whole : Sent::refused;
        }
    }
}

async::Task<Client::Sent> Client::send(Response::Connection &connection, const Request &request) {
    Writer writer(*connection.stream);
    std::string line(request.method);
    line += ' ';
    for (const char &c : request.target) { // a space or line break would end the target
        const std::string_view byte(&c, 1);
        if (uint8_t(c) > ' ' && c != 0x7F) {
            line += c;
        } else {
            line += escaped(byte);
        }
    }
    line += " HTTP/1.1";
    writer.begin(line);
    std::string host = place_.host;
    host += ':';
    Field(unsigned(place_.port)).append_to(host);
    writer.header("Host", request.host.empty() ? host : request.host);
    for (const Header &header : request.headers) {
        writer.header(header.name, header.value);
    }
    if (!request.type.empty()) {
        writer.header("Content-Type", request.type);
    }
    if (request.source != nullptr) {
        if (request.source_bytes) {
            writer.body_of(*request.source_bytes);
        } else {
            writer.body_in_chunks();
        }
        const Sent streamed = co_await pump(*request.source, writer);
        co_return streamed;
    }
    if (!request.type.empty() || !request.body.empty()) {
        writer.body_of(request.body.size());
    } else {
        writer.no_body();
    }
    const bool written = co_await writer.write(as_bytes(request.body));
    const bool sent = written && co_await writer.end();
    co_return sent ? Sent::whole : Sent::refused;
}

// Sends the request and reads the head of its response. False: none has come.
async::Task<bool> Client::exchange(Response::Connection &connection, const Request &request,
                                   ResponseHead &head) {
    const Sent sent = co_await send(connection, request);
    // A server that refuses a body may have said why before it closed the connection.
    if (sent == Sent::source_failed || (sent == Sent::refused && connection.stream->is_quiet())) {
        co_return false;
    }
    do {
        async::Task<Reader::Found> reading =
            place_.is_outside ? connection.reader.lenient_head(connection.head, request.whole_head)
                              : connection.reader.head(connection.head);
        const Reader::Found found = co_await reading;
        if (found != Reader::Found::head ||
            read_response(connection.head, limits::api_header_count, request.method, head) != Fault::none) {
            co_return false;
        }
    } while (head.status < 200);
    connection.reader.begin_body(head.body);
    head.keep = head.keep && sent == Sent::whole;
    co_return true;
}

async::Task<Result<Response>> Client::ask(Request request) {
    while (true) {
        WorkTicket ticket;
        if (!request.is_urgent && !ticket.take(loop_, WorkTicket::request_bytes)) {
            co_await ticket.wait(loop_);
        }
        const bool is_next = request.is_urgent || (in_line_.empty() && borrowers_.empty());
        std::unique_ptr<Response::Connection> connection = is_next ? take_idle() : nullptr;
        const bool has_waited = !connection;
        if (has_waited) {
            ticket.release(); // a handshake takes its own
            auto connecting = place_.reuse_wait_ms != 0 ? reuse_or_connect() : connect();
            auto made = co_await connecting;
            if (!made) {
                co_return made.take_error();
            }
            connection = std::move(*made);
        }
        async::Waiter timed;
        if (request.response_ms != 0) {
            timed_.add(timed);
        }
        if (has_waited && !request.is_urgent && !ticket.take(loop_, WorkTicket::request_bytes)) {
            co_await ticket.wait(loop_);
        }
        const bool kept = connection->used;
        Response response(*this, std::move(connection));
        // If this task is cancelled before the head arrives, the next request must not get that answer.
        response.head.keep = false;
        const auto answered =
            co_await async::within(loop_, request.response_ms != 0 ? request.response_ms : UINT32_MAX,
                                   exchange(*response.connection_, request, response.head));
        if (!answered) {
            has_timed_out_ = true;
            co_return Error::of(ErrorKind::cut, text::migration::no_answer);
        }
        if (*answered) {
            co_return response;
        }
        response.connection_.reset();
        // A server may close a kept connection at the moment when it is used again. Only what may be done
        // twice is sent again.
        const bool is_safe = !request.is_sent_once && request.source == nullptr &&
                             (request.method == "GET" || request.method == "PUT");
        if (!kept || !is_safe) {
            std::string text(place_.host);
            text += ": the connection closed before the response";
            co_return Error(ErrorKind::cut, std::move(text));
        }
    }
}

} // namespace kube32::net
