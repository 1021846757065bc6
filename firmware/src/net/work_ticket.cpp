#include "work_ticket.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/generated/limits.hpp"

namespace kube32::net {

namespace {

// Work that lasts longer has allocated what it needs, so the free heap accounts for it.
constexpr uint64_t claim_ms = 1000;
constexpr uint32_t line_poll_ms = 5;

// In the order of arrival. Such a board has one loop.
async::Waiters tickets;

} // namespace

bool WorkTicket::take(async::Loop &loop, size_t bytes) {
    if (limits::tls_full_records != 0) {
        return true;
    }
    bytes_ = bytes;
    claims_until_ms_ = 0;
    tickets.add(*this);
    return try_begin(loop.now_ms());
}

bool WorkTicket::try_begin(uint64_t now_ms) {
    size_t claimed_bytes = 0;
    bool is_ahead = true;
    bool is_next = true;
    tickets.each([&](async::Waiter &entry) {
        const auto &other = static_cast<const WorkTicket &>(entry);
        is_ahead = is_ahead && &other != this;
        is_next = is_next && !(is_ahead && other.claims_until_ms_ == 0);
        claimed_bytes += now_ms < other.claims_until_ms_ ? other.bytes_ : 0;
    });
    if (!is_next || (claimed_bytes != 0 && !memory::has_free(memory::Work::grows, claimed_bytes + bytes_))) {
        return false;
    }
    claims_until_ms_ = now_ms + claim_ms;
    return true;
}

async::Task<void> WorkTicket::wait(async::Loop &loop) {
    while (!try_begin(loop.now_ms())) {
        co_await loop.sleep(line_poll_ms);
    }
}

async::Task<void> WorkTicket::yield_to_others(async::Loop &loop, uint32_t most_ms) {
    co_await loop.turn_of_others();
    for (const uint64_t until_ms = loop.now_ms() + most_ms; loop.now_ms() < until_ms;) {
        bool is_busy = false;
        tickets.each([&is_busy, now_ms = loop.now_ms()](async::Waiter &entry) {
            const uint64_t claims_until_ms = static_cast<const WorkTicket &>(entry).claims_until_ms_;
            is_busy = is_busy || claims_until_ms == 0 || now_ms < claims_until_ms;
        });
        if (!is_busy) {
            break;
        }
        co_await loop.sleep(line_poll_ms);
    }
}

async::Task<void> WorkTicket::yield_to_handshake(async::Loop &loop) {
    // One that takes longer has timed out, so a series of them starves nobody.
    for (const uint64_t until_ms = loop.now_ms() + limits::api_handshake_ms; loop.now_ms() < until_ms;) {
        bool has_handshake = false;
        tickets.each([&has_handshake](async::Waiter &entry) {
            has_handshake = has_handshake || static_cast<const WorkTicket &>(entry).bytes_ > request_bytes;
        });
        if (!has_handshake || memory::has_free(memory::Work::grows, 2 * request_bytes)) {
            break;
        }
        co_await loop.sleep(line_poll_ms);
    }
}

} // namespace kube32::net
