// What a coroutine waits for: time, its turn, a socket or a signal.
#include "kube32/async/loop.hpp"
#include "kube32/async/signal.hpp"

namespace kube32::async {

Loop::Sleep::Sleep(Loop &loop, uint32_t ms) : loop_(loop), ms_(ms) {}
Loop::Sleep::~Sleep() = default;

void Loop::Sleep::await_suspend(std::coroutine_handle<> who) {
    who_ = who;
    loop_.at(loop_.now_ms() + ms_, *this);
}

Loop::Yield::Yield(Loop &loop, bool is_due) : loop_(loop), is_due_(is_due) {}
Loop::Yield::~Yield() = default;

void Loop::Yield::await_suspend(std::coroutine_handle<> who) {
    who_ = who;
    loop_.soon(*this);
}

Loop::Yield Loop::fair_turn() {
    return {*this, now_ms() - woken_ms_ > long_turn_ms};
}

Loop::Ready::Ready(Loop &loop, int socket, bool to_write)
    : loop_(loop), socket_(socket), to_write_(to_write) {}
Loop::Ready::~Ready() = default;

void Loop::Ready::await_suspend(std::coroutine_handle<> who) {
    who_ = who;
    loop_.sockets_.add(*this);
}

Signal::Wait::Wait(Signal &signal) : signal_(signal) {}
Signal::Wait::~Wait() = default;

void Signal::Wait::await_suspend(std::coroutine_handle<> who) {
    who_ = who;
    signal_.waiting_.add(*this);
}

} // namespace kube32::async
