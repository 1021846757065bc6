// Tells from a pod's use of an outgoing socket whether the pod waits for its peer, so that a freeze should
// wait too. It agrees with kubelet/_sockets/reply_wait.py, which explains the rules.
#pragma once

#include "kube32/generated/abi.hpp"
#include "kube32/generated/limits.hpp"

#include <cstdint>

namespace kube32::kubelet {

class ReplyWait {
  public:
    static constexpr uint64_t never = UINT64_MAX;

    // When the present wait began, or `never` if the pod does not wait.
    uint64_t since_ms(uint64_t now_ms) const {
        const bool waits = !is_stream_ && (is_blocked_ || is_asking_) && now_ms < until_ms_;
        return waits ? since_ms_ : never;
    }

    // A connection or a handshake has begun.
    void note_opening(uint64_t now_ms) {
        since_ms_ = now_ms;
        until_ms_ = now_ms + abi::net_connect_ms;
        is_blocked_ = true;
    }

    void note_status(int32_t status, uint32_t flags) {
        is_stream_ = is_stream_ || (flags & abi::K32_NET_STREAM) != 0;
        is_blocked_ = is_blocked_ && status == 0;
        is_asking_ = status >= 0 && (flags & abi::K32_NET_READABLE) != 0;
    }

    void note_send(int32_t result, uint64_t now_ms) {
        if (result > 0 && until_ms_ == never) {
            is_stream_ = is_stream_ || is_asking_;
        } else if (result > 0) {
            since_ms_ = now_ms;
            until_ms_ = never;
        }
        is_blocked_ = result == abi::K32_ERR_AGAIN;
        is_asking_ = false;
    }

    void note_receive(int32_t result, uint64_t now_ms) {
        is_asking_ = result == abi::K32_ERR_AGAIN;
        is_blocked_ = is_blocked_ && is_asking_;
        if (!is_asking_ && until_ms_ == never) {
            until_ms_ = now_ms + (has_reply_ ? limits::pod_reply_rest_ms : limits::pod_first_reply_ms);
            has_reply_ = true;
        }
    }

  private:
    uint64_t since_ms_ = 0;
    uint64_t until_ms_ = 0; // `never` while something that the pod has sent is unanswered
    bool is_blocked_ = false;
    bool is_asking_ = false;
    bool has_reply_ = false;
    bool is_stream_ = false;
};

} // namespace kube32::kubelet
