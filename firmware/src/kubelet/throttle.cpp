// When the next pod may take its turn.
#include "throttle.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/generated/limits.hpp"

namespace kube32::kubelet {

namespace {

constexpr uint32_t throttle_poll_ms = 10;
// A start that takes this long waits for the network. Only so many may do that at once.
constexpr uint32_t throttle_stall_ms = 2000;
constexpr uint32_t most_stalled_starts = 2;

} // namespace

async::Task<Throttle::Ticket> Throttle::enter(async::Loop &loop, bool is_local) {
    while (!memory::has_free(memory::Work::prefers, 0)) {
        const bool is_idle = inside_ == 0;
        const bool is_stalled = loop.now_ms() - entered_ms_ >= throttle_stall_ms;
        const bool fits = memory::has_free(memory::Work::keeps, limits::tls_handshake_bytes);
        const bool may_overtake = is_local || (is_stalled && inside_ < most_stalled_starts);
        if (is_idle ? fits || is_stalled : fits && may_overtake) {
            break;
        }
        co_await loop.sleep(throttle_poll_ms);
    }
    entered_ms_ = loop.now_ms();
    co_return Ticket(*this);
}

} // namespace kube32::kubelet
