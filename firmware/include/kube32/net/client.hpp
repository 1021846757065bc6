// Requests to one server. Connections are kept for the next request.
#pragma once

#include "kube32/async/signal.hpp"
#include "kube32/base/shortage.hpp"
#include "kube32/net/message.hpp"
#include "kube32/net/pipe.hpp"
#include "kube32/net/tls.hpp"

#include <span>

namespace kube32::net {

// Where a server listens, and how it is spoken to. `tls` outlives what uses it.
struct Place {
    std::string host;
    uint16_t port = 0;
    Tls *tls = nullptr;
    std::string server_name;          // what its certificate must say
    const PipePort *pipe = nullptr;   // instead of a socket
    uint32_t most_idle = 4;           // connections that are kept; each holds a TLS session
    uint32_t connect_ms = UINT32_MAX; // timeout for TCP; the TLS handshake has its own
    bool is_outside = false;          // of the cluster: its responses are read by Reader::lenient_head
    // If not 0, connections are opened one at a time, each after waiting so long for a busy one.
    uint32_t reuse_wait_ms = 0;
    // With less free heap than this, only one idle connection is kept, unless a second was needed lately.
    uint32_t spare_needs_bytes = 0;
    // If set, it records each connection that fails for lack of memory, and a new connection ends it.
    memory::Shortage *shortage = nullptr;
};

class Client;

// An answer whose head is there. Its body is read from the connection, which goes back to the client
// afterwards.
class Response final : public BodySource {
  public:
    ResponseHead head;
    // The next piece of the body; 0 at its end, below zero when it does not come.
    async::Task<int32_t> read(MutableBytes into) override;
    // The whole body; false when it does not come, has more than `most` bytes, or there is no
    // memory for it.
    async::Task<bool> read_all(std::string &into, size_t most);

    Response(Response &&other) noexcept;
    Response &operator=(Response &&) = delete;
    ~Response();

  private:
    friend class Client;
    struct Connection;
    Response(Client &client, std::unique_ptr<Connection> connection);
    Client *client_;
    std::unique_ptr<Connection> connection_;
};

class Client {
  public:
    Client(async::Loop &loop, Place place);
    ~Client();

    struct Request {
        std::string_view method = "GET";
        std::string_view target = "/";
        std::span<const Header> headers = {};
        std::string_view type = {}; // of the body
        std::string_view body = {};
        // Not sent again where a kept connection ends without an answer, as GET and PUT are.
        bool is_sent_once = false;
        // Streamed instead of `body`, and never sent twice. Chunked unless its length is given.
        BodySource *source = nullptr;
        std::optional<uint64_t> source_bytes = {};
        std::string_view host = {}; // for the Host header, instead of the place's
        // From the first byte sent to the response's head. After it, the request fails as cut. 0: no limit.
        uint32_t response_ms = 0;
        // Gets the head of an outside host's response, as Reader::lenient_head keeps it.
        std::string *whole_head = nullptr;
        bool is_urgent = false; // it does not wait for other work to release memory
    };
    // Error of kind io when there is no connection, of kind cut when it ends without an answer. What the
    // request leads to stays until it is there.
    async::Task<Result<Response>> ask(Request request);
    // Connections from before are not used again.
    void renew();
    // Takes over the idle connections of a client with the same server and `tls`, which is about to be
    // destroyed.
    void take_connections(Client &other) { idle_.swap(other.idle_); }
    bool has_idle() const { return !idle_.empty(); }
    // Only urgent requests take an idle connection, until `borrower` leaves.
    void reserve_idle(async::Waiter &borrower) { borrowers_.add(borrower); }
    // Whether a request has exceeded its `response_ms` since the last call.
    bool take_timeout() { return std::exchange(has_timed_out_, false); }

  private:
    friend class Response;
    async::Task<Result<std::unique_ptr<Response::Connection>>> connect();
    std::unique_ptr<Response::Connection> take_idle();
    void close_spare_if_short();
    async::Task<Result<std::unique_ptr<Response::Connection>>> reuse_or_connect();
    enum class Sent : uint8_t { whole, refused, source_failed };
    static async::Task<Sent> pump(BodySource &source, Writer &writer);
    async::Task<Sent> send(Response::Connection &connection, const Request &request);
    async::Task<bool> exchange(Response::Connection &connection, const Request &request, ResponseHead &head);

    async::Loop &loop_;
    Place place_;
    std::vector<std::unique_ptr<Response::Connection>> idle_;
    async::Signal has_idle_{loop_};
    async::Turn connecting_{loop_};
    async::Waiters in_line_; // requests that wait for a connection
    async::Waiters timed_;   // requests with a `response_ms` that have one
    async::Waiters borrowers_;
    uint64_t spare_until_ms_ = 0;
    bool has_timed_out_ = false;
};

} // namespace kube32::net

template <> inline constexpr bool kube32::async::is_response<kube32::Result<kube32::net::Response>> = true;
