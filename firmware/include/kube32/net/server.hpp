// An HTTP server: a task for each connection, one request after the other on it.
#pragma once

#include "kube32/async/tasks.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/net/message.hpp"
#include "kube32/net/pipe.hpp"
#include "kube32/net/socket_budget.hpp"
#include "kube32/net/tls.hpp"

namespace kube32::net {

// A request and its answer.
class Exchange final : public BodySource {
  public:
    Exchange(Stream &stream, Reader &reader, const RequestHead &head)
        : request(head), stream_(stream), reader_(reader), writer_(stream) {}

    const RequestHead &request;
    // The common name of the client's certificate.
    std::string_view client_name() const { return stream_.peer_name(); }
    std::string client_address() const { return stream_.peer_address(); }
    const PeerCertificate *client_certificate() const { return stream_.peer_certificate(); }
    // On a server with a socket budget: counts the connection for its owner. False if that share is used up,
    // or if the connection was evicted and the request has a body.
    bool count_for(SocketBudget::Owner owner);
    // Whether the request came to such a server through a pipe.
    bool is_local() const {
        return connection_ != nullptr && connection_->owner == SocketBudget::Owner::local;
    }

    // The next piece of the body; 0 at its end, below zero when it does not come.
    async::Task<int32_t> read(MutableBytes into) override;
    // Whether `read` failed because the client stopped sending.
    bool has_stalled() const { return has_stalled_; }
    enum class Got : uint8_t { whole, too_large, broken, no_room };
    // The whole body. `no_room`: the node has no memory for it now.
    async::Task<Got> read_all(std::string &into, size_t most);

    // The answer: begin, headers, one of the three ends of a head, then its body, if the request wants one.
    void begin(uint32_t status);
    void header(std::string_view name, std::string_view value) { writer_.header(name, value); }
    void body_of(uint64_t length);
    void body_in_pieces();
    async::Task<bool> write(Bytes piece);
    // Sends the head without waiting for the first piece.
    async::Task<bool> flush();
    async::Task<bool> end();
    // All at once.
    async::Task<bool> answer(uint32_t status, std::string_view type, std::string_view body);

    bool has_begun() const { return status_ != 0; }
    // Whether the client still waits for the answer.
    bool is_awaited() { return !gone_ && (!reader_.body_is_read() || stream_.has_peer()); }
    // The connection ends after this answer.
    void close_after() { keeps_ = false; }
    // Sends nothing more, and ends the connection as if the client had left.
    void abort() {
        gone_ = true;
        stream_.hang_up();
    }
    // Closing the connection will discard what the client has not received.
    void reset_on_close() { stream_.reset_on_close(); }
    bool keeps() const { return keeps_ && ended_ && !gone_; }

  private:
    friend class Server;
    void end_head();
    void record_write(bool is_sent, size_t body_bytes);

    async::Loop *loop_ = nullptr; // set together with `connection_`
    SocketBudget::Connection *connection_ = nullptr;
    bool has_stalled_ = false;
    bool is_broken_ = false; // `read_all` failed: the default response is 400 instead of 500
    Stream &stream_;
    Reader &reader_;
    Writer writer_;
    uint64_t unsent_bytes_ = 0; // of the body; the maximum if it is chunked
    uint32_t status_ = 0;
    bool keeps_ = true;
    bool empty_ = false; // the answer has no body
    bool continued_ = false;
    bool gone_ = false;
    bool ended_ = false; // the whole response has been sent
};

class Handler {
  public:
    virtual ~Handler() = default;
    // Answers a request. Dropped when the server closes.
    virtual async::Task<void> handle(Exchange &exchange) = 0;
    // Whether nothing is to be done for the request any more once its client has gone: then `handle` is
    // dropped.
    virtual bool ends_with_client(const RequestHead &) const { return false; }
    // The connections that have a limit of their own, so that the server does not count them.
    virtual size_t uncounted() const { return 0; }
    // Answers a request whose head is malformed or too large.
    virtual async::Task<void> refuse_malformed(Exchange &exchange, uint32_t status);
};

class Server {
  public:
    // Without `tls` in plain text. All outlive the server. Who says nothing for `idle_ms` between two
    // requests has to connect again; 0: a client may be silent until others want its place.
    Server(async::Loop &loop, Handler &handler, Tls *tls, uint32_t idle_ms = 0,
           size_t connections = limits::api_connections)
        : loop_(loop), handler_(handler), tls_(tls), idle_ms_(idle_ms), connections_(connections),
          listener_(loop), tasks_(loop) {}
    // For the API server. Its answers have a `Date`, and clients that stall lose their connection.
    Server(async::Loop &loop, Handler &handler, Tls *tls, SocketBudget &budget) : Server(loop, handler, tls) {
        budget_ = &budget;
    }
    ~Server() { close(); }

    Error open(const std::string &host, uint16_t port);
    void open(PipePort &port);
    uint16_t port() const { return listener_.port(); }
    void close();
    // Frees the memory of an idle connection, unless it is the only idle one.
    void close_spare();

    // Serves the end of a pipe.
    void adopt(std::unique_ptr<Stream> stream) { tasks_.spawn(serve_pipe(std::move(stream))); }
    // Answers the next request of a connection; whether it goes on.
    async::Task<bool> serve_one(Stream &stream, Reader &reader,
                                SocketBudget::Connection *connection = nullptr);

  private:
    // A connection whose client says nothing. The one that is silent for the longest time is first.
    struct Silent final : async::Waiter {
        Silent(Stream &of, uint64_t now_ms) : stream(of), since_ms(now_ms) {}
        Stream &stream;
        const uint64_t since_ms;
        bool is_evicted = false;
    };
    async::Task<void> accept();
    bool has_small_sessions() const { return tls_ != nullptr && limits::tls_full_records == 0; }
    bool admits();
    void make_room();
    bool must_replace_session() const;
    bool must_close_session() const;
    async::Task<void> serve_pipe(std::unique_ptr<Stream> stream);
    async::Task<void> serve_all(Stream &stream, SocketBudget::Connection &connection);
    async::Task<bool> respond(Stream &stream, Reader &reader, SocketBudget::Connection *connection);
    async::Task<void> serve(Socket socket);
    async::Task<bool> wait_for(Stream &stream, uint64_t most_ms);
    async::Task<void> handle(Exchange &exchange);

    async::Loop &loop_;
    Handler &handler_;
    Tls *tls_;
    const uint32_t idle_ms_;
    const size_t connections_;       // at a time
    SocketBudget *budget_ = nullptr; // instead of `connections_`
    PipePort *pipe_ = nullptr;
    Listener listener_;
    async::Waiters silent_;
    async::Tasks tasks_;
};

} // namespace kube32::net
