// Admission control for TLS handshakes on a board without PSRAM, which has memory for only one at a time.
//
// A handshake also blocks pods while it computes. Peers at other addresses than the control plane's are
// therefore rate-limited, never queued, and disconnected when the control plane needs the gate.
#pragma once

#include "kube32/async/signal.hpp"
#include "kube32/net/stream.hpp"

#include <array>
#include <optional>

namespace kube32::net {

class HandshakeGate {
  public:
    explicit HandshakeGate(async::Loop &loop) : loop_(loop), turn_(loop) {}
    // The gate that a node's client and server share.
    static std::shared_ptr<HandshakeGate> shared(async::Loop &loop);

    // Whether to keep a connection that was just accepted.
    bool admits(const Socket &socket);
    // Records the address of an authenticated control plane. It may call from another than it listens on.
    void trust(const Socket &socket, bool is_inbound) { trusted_[is_inbound] = socket.peer_address(); }

    // One handshake's use of the gate. The socket must outlive it.
    class Pass {
      public:
        explicit Pass(HandshakeGate &gate) : gate_(gate) {}
        ~Pass();
        Pass(const Pass &) = delete;
        // Waits for the gate; false if the peer is refused.
        async::Task<bool> take(const Socket &socket, bool is_inbound);

      private:
        HandshakeGate &gate_;
        std::optional<async::Turn::Taken> taken_;
        bool is_counted_ = false;
    };

  private:
    bool is_trusted(const Socket &socket) const;

    async::Loop &loop_;
    async::Turn turn_;
    std::array<std::string, 2> trusted_;
    const Socket *untrusted_ = nullptr; // of the handshake in progress
    uint32_t passes_ = 0;               // in progress or waiting
    uint64_t refilled_ms_ = 0;          // when the rate limit allows a full burst again
};

} // namespace kube32::net
