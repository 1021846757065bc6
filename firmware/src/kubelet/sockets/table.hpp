// The sockets of one run of a container, by the ids that its program chose. It agrees with
// kubelet/_sockets/table.py.
#pragma once

#include "dialer.hpp"
#include "pool.hpp"
#include "reply_wait.hpp"
#include "requests.hpp"

#include <list>

namespace kube32::kubelet {

class SocketTable final : public wasm::PodSockets {
  public:
    // Reserves the container's share, which the pool must have. `stir` is set when the pod should get a tick.
    SocketTable(SocketPool &pool, const client::Object &pod, JsonView container, async::Signal &stir,
                Log &log);
    // Closed connections still deliver their data. A response that is unfinished fails.
    ~SocketTable() override;
    // Takes the buffers from the pod budget, and opens the ports. `body_bytes` limits an HTTP request.
    Obstacle open(const client::Object &pod, JsonView container, uint32_t body_bytes);

    // nullptr unless the pod accepts its HTTP requests as connections.
    RequestPort *requests() const { return requests_; }
    bool take_news() { return context_.take_news(); }
    uint64_t charged_bytes() const { return context_.buffers.size(); }
    // When the pod's oldest wait for the peer of an outgoing socket began, or ReplyWait::never.
    uint64_t awaited_since_ms() const;
    // Resets the sockets that the pod waits for.
    void end_awaited();

    int32_t connect(uint32_t id, std::string_view host, wasm::SocketPort port) override;
    int32_t accept(uint32_t id, wasm::SocketPort port, MutableBytes peer) override;
    int32_t send(uint32_t id, Bytes data) override;
    int32_t receive(uint32_t id, MutableBytes into) override;
    int32_t status(uint32_t id, uint32_t flags) override;
    int32_t port_status(wasm::SocketPort port) override;
    int32_t start_tls(uint32_t id, const wasm::TlsOptions &options) override;
    int32_t report_tls(uint32_t id, uint32_t report, uint32_t index, MutableBytes into) override;
    int32_t close(uint32_t id) override;

  private:
    struct Entry {
        uint32_t id = 0;
        bool is_request = false;
        bool is_ended = false; // by `end_awaited`
        ReplyWait wait;
        std::unique_ptr<Connection> connection; // empty while its dialer opens it
        std::unique_ptr<Dialer> dialer;         // of an outgoing one
    };
    struct DeclaredPort {
        wasm::SocketPort number; // as the container knows it
        std::unique_ptr<Port> port;
    };

    Obstacle open_host_port(JsonView row);
    bool admits(wasm::SocketPort port, Peer peer);
    Entry *find(uint32_t id);
    Entry &add(uint32_t id, bool is_request);
    uint64_t awaited_since_ms(const Entry &entry) const;
    int32_t status(uint32_t id);
    // 0 if the id has an open connection, or the result of a call that needs one.
    int32_t check_open(uint32_t id, Connection *&connection);
    bool may_accept(const Port &port) const;
    int32_t none_left();
    int32_t undeclared(wasm::SocketPort port);

    SocketPool &pool_;
    const SocketShare share_;
    SocketContext context_;
    Reviews reviews_;
    std::vector<DeclaredPort> ports_; // of several with one number, the first has priority
    RequestPort *requests_ = nullptr;
    uint32_t open_requests_ = 0;
    std::list<Entry> entries_;
};

} // namespace kube32::kubelet
