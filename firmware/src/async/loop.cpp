// The loop on BSD sockets, which lwIP has too. A datagram socket to itself wakes it.
#include "kube32/async/loop.hpp"

#include "kube32/async/virtual_sockets.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/virtual_time.hpp"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <sys/poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

namespace kube32::async {

namespace {

constexpr uint64_t longest_wait_ms = 60000;

VirtualSockets *virtual_sockets = nullptr;

// A socket that gets what is sent through it; -1 without one, and then messages arrive within a second.
int loopback() {
    const int made = socket(AF_INET, SOCK_DGRAM, 0);
    sockaddr_in own{};
    own.sin_family = AF_INET;
    own.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof own;
    auto *address = reinterpret_cast<sockaddr *>(&own);
    if (made >= 0 && bind(made, address, size) == 0 && getsockname(made, address, &size) == 0 &&
        connect(made, address, size) == 0) {
        fcntl(made, F_SETFL, O_NONBLOCK);
        return made;
    }
    if (made >= 0) {
        close(made);
    }
    return -1;
}

} // namespace

void use_virtual_sockets(VirtualSockets *sockets) {
    virtual_sockets = sockets;
}

Waiter::~Waiter() {
    leave();
}

void Waiter::leave() {
    if (next_ != nullptr) {
        previous_->next_ = next_;
        next_->previous_ = previous_;
        previous_ = next_ = nullptr;
    }
}

void Waiters::add(Waiter &waiter) {
    waiter.leave();
    waiter.previous_ = ring_.previous_;
    waiter.next_ = &ring_;
    ring_.previous_->next_ = &waiter;
    ring_.previous_ = &waiter;
}

Waiter *Waiters::take() {
    if (empty()) {
        return nullptr;
    }
    Waiter *first = ring_.next_;
    first->leave();
    return first;
}

void Waiters::take_all(Waiters &from) {
    while (Waiter *waiter = from.take()) {
        add(*waiter);
    }
}

struct Loop::Poll {
    std::vector<pollfd> sockets;
    // No timer is due before this. One that is cancelled leaves it too early, which costs an empty turn.
    uint64_t timers_due_ms = UINT64_MAX;
};

Loop::Loop() : poll_(std::make_unique<Poll>()), wakes_(loopback()) {
    constexpr size_t usual_sockets = 32; // the list never shrinks: grown later, it would split a large gap
    poll_->sockets.reserve(usual_sockets);
}

Loop::~Loop() {
    if (wakes_ >= 0) {
        close(wakes_);
    }
}

uint64_t Loop::now_ms() const {
    return platform::monotonic_ns() / 1000000;
}

uint32_t Loop::until_beat(uint32_t period_ms) const {
    return period_ms - uint32_t(now_ms() % period_ms);
}

void Loop::run(Task<void> task) {
    if (task.start()) {
        return;
    }
    while (!task.done()) {
        turn();
    }
}

void Loop::post(std::unique_ptr<Message> message) {
    bool first;
    {
        const Guard guard(mutex_);
        first = posted_ == nullptr;
        message->next_ = std::move(posted_);
        posted_ = std::move(message);
    }
    if (first && wakes_ >= 0) {
        const char byte = 0;
        [[maybe_unused]] const auto sent = send(wakes_, &byte, 1, MSG_DONTWAIT);
    }
}

void Loop::deliver() {
    std::unique_ptr<Message> newest;
    {
        const Guard guard(mutex_);
        newest = std::move(posted_);
    }
    std::unique_ptr<Message> oldest;
    while (newest) {
        std::unique_ptr<Message> next = std::move(newest->next_);
        newest->next_ = std::move(oldest);
        oldest = std::move(newest);
        newest = std::move(next);
    }
    while (oldest) {
        oldest->arrive();
        oldest = std::move(oldest->next_);
    }
}

void Loop::at(uint64_t ms, Timer &timer) {
    timer.at_ms = ms;
    timers_.add(timer);
    poll_->timers_due_ms = std::min(poll_->timers_due_ms, ms);
}

void Loop::listen(interrupts::Cause cause, Waiter &waiter) {
    if (waiter.waits()) {
        return;
    }
    listeners_[cause].add(waiter);
    if (interrupts::states[cause] == interrupts::ignored) {
        interrupts::states[cause] = interrupts::awaited;
    }
}

void Loop::wake_listeners() {
    for (size_t cause = 0; cause < interrupts::cause_count; cause++) {
        if (interrupts::states[cause] == interrupts::raised) {
            interrupts::states[cause] = interrupts::ignored;
            ready_.take_all(listeners_[cause]);
        }
    }
}

int Loop::wait_ms() const {
    if (!ready_.empty() || interrupts::is_any_raised()) {
        return 0;
    }
    const uint64_t now = now_ms();
    const uint64_t until = std::min(now + (wakes_ >= 0 ? longest_wait_ms : 1000), poll_->timers_due_ms);
    return until <= now ? 0 : int(until - now);
}

void Loop::turn() {
    std::vector<pollfd> &polled = poll_->sockets;
    polled.clear();
    polled.push_back({wakes_, POLLIN, 0});
    const uint64_t service_ms =
        virtual_sockets != nullptr ? virtual_sockets->service(now_ms()) : longest_wait_ms;
    sockets_.each([&](Waiter &waiter) {
        const auto &ready = static_cast<Ready &>(waiter);
        if (!is_virtual(ready.socket_)) {
            polled.push_back({ready.socket_, short(ready.to_write_ ? POLLOUT : POLLIN), 0});
        } else if (virtual_sockets->is_ready(ready.socket_, ready.to_write_)) {
            ready_.add(waiter);
        }
    });
    const int most_ms = std::min(wait_ms(), int(service_ms));
    platform::VirtualTime *const time = platform::virtual_time();
    const int found =
        time != nullptr ? time->wait(polled, most_ms) : poll(polled.data(), nfds_t(polled.size()), most_ms);
    if (found < 0 && errno != EINTR) { // lwIP tells of none when one is stale: each finds out about its own
        ready_.take_all(sockets_);
    }
    if (found > 0) {
        size_t at = 1;
        sockets_.each([&](Waiter &waiter) {
            if (!is_virtual(static_cast<Ready &>(waiter).socket_) && polled[at++].revents != 0) {
                ready_.add(waiter);
            }
        });
        if (polled[0].revents != 0) {
            char bytes[16];
            while (recv(wakes_, bytes, sizeof bytes, MSG_DONTWAIT) > 0) {
            }
        }
    }
    deliver();
    wake_listeners();
    if (const uint64_t now = now_ms(); now >= poll_->timers_due_ms) {
        uint64_t next_ms = UINT64_MAX;
        timers_.each([&](Waiter &waiter) {
            if (const uint64_t at_ms = static_cast<Timer &>(waiter).at_ms; at_ms <= now) {
                ready_.add(waiter);
            } else if (at_ms < next_ms) {
                next_ms = at_ms;
            }
        });
        poll_->timers_due_ms = next_ms;
    }
    // Who is woken may make others ready: they have to wait for the next turn, so that sockets are looked at
    // between.
    Waiters now_ready;
    now_ready.take_all(ready_);
    while (Waiter *waiter = now_ready.take()) {
        woken_ms_ = now_ms();
        waiter->wake();
    }
}

} // namespace kube32::async
