// Something that happens, and the tasks that wait for it.
#pragma once

#include "kube32/async/loop.hpp"

namespace kube32::async {

class Signal {
  public:
    explicit Signal(Loop &loop) : loop_(loop) {}

    bool is_set() const { return set_; }
    // It has happened: those who wait go on in the loop's next turn.
    void set() {
        set_ = true;
        while (Waiter *waiter = waiting_.take()) {
            loop_.soon(*waiter);
        }
    }
    void clear() { set_ = false; }

    class Wait final : Waiter {
      public:
        explicit Wait(Signal &signal);
        ~Wait() override;
        bool await_ready() const { return signal_.set_; }
        void await_suspend(std::coroutine_handle<> who);
        void await_resume() const {}

      private:
        void wake() override { who_.resume(); }
        Signal &signal_;
        std::coroutine_handle<> who_;
    };
    // Until it has happened; at once if it had.
    Wait wait() { return Wait(*this); }

  private:
    Loop &loop_;
    Waiters waiting_;
    bool set_ = false;
};

// Whose turn it is: what has to be done one after the other.
class Turn {
  public:
    explicit Turn(Loop &loop) : free_(loop) { free_.set(); }

    class Taken {
      public:
        explicit Taken(Turn &turn) : turn_(&turn) { turn.free_.clear(); }
        Taken(Taken &&other) noexcept : turn_(std::exchange(other.turn_, nullptr)) {}
        Taken &operator=(Taken &&) = delete;
        ~Taken() {
            if (turn_ != nullptr) {
                turn_->free_.set();
            }
        }

      private:
        Turn *turn_;
    };
    // Waits until nobody has it. It is given back when the result goes.
    Task<Taken> take() {
        while (!free_.is_set()) {
            co_await free_.wait();
        }
        co_return Taken(*this);
    }

  private:
    Signal free_;
};

} // namespace kube32::async
