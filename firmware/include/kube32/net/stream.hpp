// Bytes from and to a peer, over TCP or TLS. One task reads and one writes at a time.
#pragma once

#include "kube32/async/loop.hpp"
#include "kube32/base/bytes.hpp"
#include "kube32/base/result.hpp"

#include <memory>
#include <string>
#include <string_view>

namespace kube32::net {

// The certificate that a peer presented. Its fields are empty unless the cluster's CA signed it for this use.
struct PeerCertificate {
    std::string name;   // the only common name
    std::string serial; // in hex
};

class Stream {
  public:
    virtual ~Stream() = default;
    // Waits until there is something to read, or the peer has gone.
    virtual async::Task<void> readable() = 0;
    // Fills the front of `into` with what is there, waiting for the first byte. How many; 0 at the end, and
    // below zero when the connection broke.
    virtual async::Task<int32_t> read(MutableBytes into) = 0;
    // Sends everything; false when nobody takes it any more.
    virtual async::Task<bool> write(Bytes data) = 0;
    // Whether the peer has sent nothing and is still there, as far as that shows now.
    virtual bool is_quiet() = 0;
    // Whether the peer is still there. Unless a stream can tell them apart, unread data counts as its end.
    virtual bool has_peer() { return is_quiet(); }
    // Closing will reset the connection, so that TCP does not retransmit what the peer has not received.
    virtual void reset_on_close() {}
    // Whether the peer has reset the connection. What it sent before may still be unread.
    virtual bool was_reset() { return false; }
    // Tells the peer of a TLS session that nothing more is written. Reading goes on.
    virtual void end_writes() {}
    // Nothing more is read: whoever waits for the peer finds the end.
    virtual void hang_up() {}
    // The common name of the peer's certificate, if its CA was checked.
    virtual std::string_view peer_name() const { return {}; }
    // Its address, as a number.
    virtual std::string peer_address() const = 0;
    // nullptr if the peer presented none.
    virtual const PeerCertificate *peer_certificate() const { return nullptr; }
    // From now on a write fails if the peer takes nothing for this long.
    void set_write_deadline(uint32_t ms) { write_deadline_ms_ = ms; }

  protected:
    // False if the write deadline passes first.
    async::Task<bool> until_writable(async::Loop &loop, int socket) const;
    // TCP keeps sent data in the heap until it is acknowledged. While the heap of a board without PSRAM is
    // short, a write awaits `until_acknowledged`, and then sends at most `paced_bytes`.
    static bool is_paced();
    // Waits until at most one segment is unacknowledged. False if the write deadline passes first.
    async::Task<bool> until_acknowledged(async::Loop &loop, int socket) const;
    static constexpr size_t paced_bytes = 1024; // two segments, also as a TLS record

  private:
    uint32_t write_deadline_ms_ = UINT32_MAX;
};

// A TCP connection, closed with its owner.
class Socket {
  public:
    Socket() = default;
    explicit Socket(int number) : number_(number) {}
    Socket(Socket &&other) noexcept : number_(std::exchange(other.number_, -1)) {}
    Socket &operator=(Socket &&other) noexcept {
        std::swap(number_, other.number_);
        return *this;
    }
    ~Socket();
    int number() const { return number_; }
    std::string peer_address() const;
    void hang_up() const;
    void reset_on_close() const;
    bool was_reset() const;
    explicit operator bool() const { return number_ >= 0; }

  private:
    int number_ = -1;
};

class TcpStream final : public Stream {
  public:
    TcpStream(async::Loop &loop, Socket socket) : loop_(loop), socket_(std::move(socket)) {}
    async::Task<void> readable() override;
    async::Task<int32_t> read(MutableBytes into) override;
    async::Task<bool> write(Bytes data) override;
    bool is_quiet() override;
    bool has_peer() override;
    void reset_on_close() override { socket_.reset_on_close(); }
    bool was_reset() override { return socket_.was_reset(); }
    void hang_up() override { socket_.hang_up(); }
    std::string peer_address() const override { return socket_.peer_address(); }
    // The connection, for another stream over it.
    Socket take() { return std::move(socket_); }

  private:
    async::Loop &loop_;
    Socket socket_;
};

// Connects to a host, by name or number.
async::Task<Result<Socket>> connect(async::Loop &loop, std::string host, uint16_t port);

// The error of a `bind` that failed with this errno.
Error not_bound(std::string_view host, uint16_t port, int number);

class Listener {
  public:
    explicit Listener(async::Loop &loop) : loop_(loop) {}
    // Port 0: any that is free.
    Error open(const std::string &host, uint16_t port);
    uint16_t port() const { return port_; }
    int number() const { return socket_.number(); }
    // Waits until somebody wants in.
    async::Task<void> called();
    async::Task<Socket> accept();
    void close() { socket_ = Socket(); }

  private:
    async::Loop &loop_;
    Socket socket_;
    uint16_t port_ = 0;
};

} // namespace kube32::net
