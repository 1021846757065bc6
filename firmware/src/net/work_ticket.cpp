#include "work_ticket.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/generated/limits.hpp"

namespace kube32::net {

namespace {

// Work that outlasts its claim keeps a share of it for the peer's response.
constexpr size_t lasting_share = 3;
// That share ends too, because a request may be a stream, or depend on the work that waits.
constexpr uint64_t request_share_ms = 1000;
constexpr uint64_t handshake_share_ms = 4000;
constexpr uint64_t urgent_wait_ms = 2000;
constexpr uint32_t line_poll_ms = 5;
constexpr uint64_t wanted_ms = 100;

// In the order of arrival. Such a board has one loop.
async::Waiters tickets;
uint64_t wanted_until_ms = 0;

} // namespace

bool WorkTicket::take(async::Loop &loop, size_t bytes, Priority priority) {
    if (limits::tls_full_records != 0) {
        return true;
    }
    bytes_ = bytes;
    claims_until_ms_ = 0;
    due_ms_ = priority == Priority::urgent ? loop.now_ms() + urgent_wait_ms : 0;
    tickets.add(*this);
    return try_begin(loop.now_ms());
}

size_t WorkTicket::claimed_bytes(uint64_t now_ms) const {
    if (!has_begun()) {
        return 0;
    }
    if (now_ms < claims_until_ms_) {
        return bytes_;
    }
    const uint64_t share_ms = bytes_ > request_bytes ? handshake_share_ms : request_share_ms;
    return now_ms < claims_until_ms_ + share_ms ? bytes_ / lasting_share : 0;
}

bool WorkTicket::try_begin(uint64_t now_ms) {
    size_t claimed = 0;
    bool has_new_claim = false;
    bool is_ahead = true;
    bool is_next = true;
    tickets.each([&](async::Waiter &entry) {
        const auto &other = static_cast<const WorkTicket &>(entry);
        is_ahead = is_ahead && &other != this;
        const bool goes_first = other.is_urgent() == is_urgent() ? is_ahead : other.is_urgent();
        is_next = is_next && (other.has_begun() || !goes_first);
        has_new_claim = has_new_claim || now_ms < other.claims_until_ms_;
        claimed += other.claimed_bytes(now_ms);
    });
    const memory::Work threshold = has_new_claim ? memory::Work::grows : memory::Work::queues;
    const bool fits = claimed == 0 || memory::has_free(threshold, claimed + bytes_);
    const bool is_due = is_urgent() && now_ms >= due_ms_;
    if (!is_due && !(is_next && fits)) {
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
            const auto &other = static_cast<const WorkTicket &>(entry);
            is_busy = is_busy || !other.has_begun() || other.claimed_bytes(now_ms) != 0;
        });
        if (!is_busy) {
            break;
        }
        co_await loop.sleep(line_poll_ms);
    }
}

async::Task<void> WorkTicket::until_affordable(async::Loop &loop, size_t bytes, uint32_t most_ms) {
    for (const uint64_t until_ms = loop.now_ms() + most_ms; loop.now_ms() < until_ms;) {
        size_t claimed = 0;
        tickets.each([&claimed, now_ms = loop.now_ms()](async::Waiter &entry) {
            const auto &other = static_cast<const WorkTicket &>(entry);
            // It would otherwise take the memory that a handshake or urgent work waits for.
            const bool has_precedence = other.bytes_ > request_bytes || other.is_urgent();
            claimed += has_precedence && !other.has_begun() ? other.bytes_ : other.claimed_bytes(now_ms);
        });
        const bool is_large = bytes > request_bytes && limits::tls_full_records == 0;
        const bool is_alone = claimed == 0 && !is_large;
        if (is_alone || memory::has_free(memory::Work::queues, claimed + bytes)) {
            break;
        }
        if (is_large && !memory::has_free(memory::Work::queues, bytes)) {
            want_heap(loop);
        }
        co_await loop.sleep(line_poll_ms);
    }
}

void WorkTicket::want_heap(async::Loop &loop) {
    wanted_until_ms = loop.now_ms() + wanted_ms;
}

bool WorkTicket::is_heap_wanted(async::Loop &loop) {
    return loop.now_ms() < wanted_until_ms;
}

} // namespace kube32::net
