#include "handshake_gate.hpp"

#include "kube32/generated/limits.hpp"

#include <algorithm>

namespace kube32::net {

std::shared_ptr<HandshakeGate> HandshakeGate::shared(async::Loop &loop) {
    static std::weak_ptr<HandshakeGate> known;
    std::shared_ptr<HandshakeGate> gate = known.lock();
    if (gate == nullptr) {
        known = gate = std::make_shared<HandshakeGate>(loop);
    }
    return gate;
}

bool HandshakeGate::is_trusted(const Socket &socket) const {
    const std::string address = socket.peer_address();
    return !address.empty() && (address == trusted_[0] || address == trusted_[1]);
}

bool HandshakeGate::admits(const Socket &socket) {
    if (is_trusted(socket)) {
        return true;
    }
    const uint64_t now_ms = loop_.now_ms();
    const uint64_t refilled_ms = std::max(refilled_ms_, now_ms) + limits::tls_untrusted_interval_ms;
    if (refilled_ms - now_ms > limits::tls_untrusted_burst * limits::tls_untrusted_interval_ms) {
        return false;
    }
    refilled_ms_ = refilled_ms;
    return true;
}

HandshakeGate::Pass::~Pass() {
    gate_.passes_ -= is_counted_;
    if (taken_) {
        gate_.untrusted_ = nullptr;
    }
}

async::Task<bool> HandshakeGate::Pass::take(const Socket &socket, bool is_inbound) {
    const bool is_untrusted = is_inbound && !gate_.is_trusted(socket);
    if (is_untrusted && gate_.passes_ != 0) {
        co_return false;
    }
    if (gate_.untrusted_ != nullptr) {
        gate_.untrusted_->hang_up();
    }
    gate_.passes_++;
    is_counted_ = true;
    async::Turn::Taken taken = co_await gate_.turn_.take();
    taken_.emplace(std::move(taken));
    gate_.untrusted_ = is_untrusted ? &socket : nullptr;
    co_return true;
}

} // namespace kube32::net
