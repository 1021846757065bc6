// A pod's TCP connections, without and with TLS, as in kubelet/_sockets/stream.py.
#pragma once

#include "connection.hpp"
#include "receive_buffer.hpp"

#include "kube32/async/tasks.hpp"
#include "kube32/net/stream.hpp"

namespace kube32::kubelet {

// What both kinds share: the received data, and the lingering after a close.
class StreamConnection : public Connection {
  public:
    int32_t receive(MutableBytes into) override;
    void close() override;
    bool is_lingering() const override { return is_closed() && number_ >= 0; }
    void give_way() override;

  protected:
    StreamConnection(SocketContext &context, int number);
    bool is_readable() const override { return received_.size() != 0 || has_ended_; }
    void wake() override;
    bool is_closed() const { return context_ == nullptr; }
    // Calls `wake` after a delay that grows until `reset_delay`.
    void wake_later();
    void reset_delay() { delay_ms_ = 0; }

    // Whether the peer has acknowledged all that the pod has sent.
    virtual bool is_delivered() const;
    // Closes the socket, with a reset if `is_abrupt`.
    virtual void drop(bool is_abrupt) = 0;

    int number_; // of the socket; -1 once it is dropped
    ReceiveBuffer received_;
    async::Signal has_space_;
    bool has_ended_ = false;
    async::Tasks tasks_;

  private:
    void finish();

    uint64_t linger_until_ms_ = 0;
    uint32_t delay_ms_ = 0;
};

class TcpConnection final : public StreamConnection {
  public:
    TcpConnection(SocketContext &context, net::Socket socket);
    ~TcpConnection() override;
    int32_t send(Bytes data) override;
    int32_t receive(MutableBytes into) override;
    void close() override;
    // The socket, for a TLS handshake. There is none if the peer has sent data or closed: unread plaintext
    // must not pass for data of the verified peer.
    net::Socket release();

  private:
    bool is_writable() const override { return !is_congested_; }
    void wake() override;
    void drop(bool is_abrupt) override;
    async::Task<void> read_all();
    void read_arrived();
    size_t send_capacity() const;

    net::Socket socket_;
    bool is_congested_ = false;
    bool is_coalescing_ = false;
};

class TlsConnection final : public StreamConnection {
  public:
    // `number` is that of the stream's socket.
    TlsConnection(SocketContext &context, std::unique_ptr<net::Stream> stream, int number);
    ~TlsConnection() override { tasks_.close(); }
    int32_t send(Bytes data) override;

  private:
    bool is_writable() const override { return unsent_.size() < limits::pod_socket_send_bytes; }
    bool is_delivered() const override;
    void wake() override;
    void drop(bool is_abrupt) override;
    async::Task<void> read_all();
    async::Task<void> write_all();

    std::unique_ptr<net::Stream> stream_;
    std::string unsent_;
    async::Signal has_unsent_; // also while it is being written
};

} // namespace kube32::kubelet
