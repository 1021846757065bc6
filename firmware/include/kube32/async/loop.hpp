// One thread's work: tasks that wait for time, sockets and each other.
//
//     co_await loop.sleep(500);
//     co_await loop.readable(socket);
//     std::optional<Answer> answer = co_await within(loop, 5000, ask(server));
//
// Only `post` may be called on other threads.
#pragma once

#include "kube32/async/task.hpp"
#include "kube32/base/interrupts.hpp"
#include "kube32/platform/mutex.hpp"

#include <array>
#include <cstdint>
#include <memory>
#include <vector>

namespace kube32::async {

// An entry of one of the loop's lists, which it leaves by itself when it goes.
class Waiter {
  public:
    Waiter() = default;
    virtual ~Waiter();
    Waiter(const Waiter &) = delete;
    Waiter &operator=(const Waiter &) = delete;

    // The loop calls it once, after the entry has left its list.
    virtual void wake() {}
    void leave();
    bool waits() const { return next_ != nullptr; }

  private:
    friend class Waiters;
    Waiter *previous_ = nullptr;
    Waiter *next_ = nullptr;
};

class Waiters {
  public:
    Waiters() { ring_.previous_ = ring_.next_ = &ring_; }
    ~Waiters() {
        while (take() != nullptr) {
        }
    }
    Waiters(const Waiters &) = delete;
    Waiters &operator=(const Waiters &) = delete;
    void add(Waiter &waiter);
    // The first entry, taken out; nullptr if there is none.
    Waiter *take();
    void take_all(Waiters &from);
    bool empty() const { return ring_.next_ == &ring_; }
    // Calls `look` with each entry, which may leave the list.
    template <class Look> void each(Look look) {
        for (Waiter *at = ring_.next_; at != &ring_;) {
            Waiter *next = at->next_;
            look(*at);
            at = next;
        }
    }

  private:
    Waiter ring_;
};

// A message from another thread: `arrive` is called on the loop's.
class Message {
  public:
    virtual ~Message() = default;
    virtual void arrive() = 0;

  private:
    friend class Loop;
    std::unique_ptr<Message> next_;
};

class Loop {
  public:
    Loop();
    ~Loop();
    Loop(const Loop &) = delete;
    Loop &operator=(const Loop &) = delete;

    // Works until the task is done.
    void run(Task<void> task);
    // Delivers a message soon. Any thread.
    void post(std::unique_ptr<Message> message);
    // Wakes somebody in the next turn.
    void soon(Waiter &waiter) { ready_.add(waiter); }
    // Wakes somebody after the next interrupt with this cause. It does nothing for one who already waits.
    void listen(interrupts::Cause cause, Waiter &waiter);

    // Milliseconds of a clock that never goes back.
    uint64_t now_ms() const;

    class Timer : public Waiter {
      public:
        uint64_t at_ms = 0;
    };
    void at(uint64_t ms, Timer &timer);

    // The members of awaiters are out of line, because every `co_await` would repeat them.
    class Sleep final : Timer {
      public:
        Sleep(Loop &loop, uint32_t ms);
        ~Sleep() override;
        bool await_ready() const { return false; }
        void await_suspend(std::coroutine_handle<> who);
        void await_resume() const {}

      private:
        void wake() override { who_.resume(); }
        Loop &loop_;
        uint32_t ms_;
        std::coroutine_handle<> who_;
    };
    Sleep sleep(uint32_t ms) { return Sleep(*this, ms); }
    // The time until the next multiple of a period. Periodic work that waits for it shares one turn.
    uint32_t until_beat(uint32_t period_ms) const;

    class Yield final : Waiter {
      public:
        Yield(Loop &loop, bool is_due);
        ~Yield() override;
        bool await_ready() const { return !is_due_; }
        void await_suspend(std::coroutine_handle<> who);
        void await_resume() const {}

      private:
        void wake() override { who_.resume(); }
        Loop &loop_;
        bool is_due_;
        std::coroutine_handle<> who_;
    };
    // Lets everybody else who is ready go first.
    Yield turn_of_others() { return Yield(*this, true); }
    // The same for who has had its turn for long, and goes on at once otherwise. Who never has to wait, as
    // its peer is quicker than it, would hold everybody up.
    Yield fair_turn();

    class Ready final : Waiter {
      public:
        Ready(Loop &loop, int socket, bool to_write);
        ~Ready() override;
        bool await_ready() const { return false; }
        void await_suspend(std::coroutine_handle<> who);
        void await_resume() const {}

      private:
        friend class Loop;
        void wake() override { who_.resume(); }
        Loop &loop_;
        int socket_;
        bool to_write_;
        std::coroutine_handle<> who_;
    };
    // When a read, or a write, would not block; also when it would fail.
    Ready readable(int socket) { return Ready(*this, socket, false); }
    Ready writable(int socket) { return Ready(*this, socket, true); }

  private:
    static constexpr uint64_t long_turn_ms = 5;
    struct Poll;
    void turn();
    void deliver();
    void wake_listeners();
    int wait_ms() const;

    Waiters ready_;
    Waiters timers_;
    Waiters sockets_;
    std::array<Waiters, interrupts::cause_count> listeners_;
    std::unique_ptr<Poll> poll_;
    uint64_t woken_ms_ = 0; // when the one who runs now began
    Mutex mutex_;
    std::unique_ptr<Message> posted_; // the newest first
    int wakes_ = -1;                  // a socket to itself: `post` writes to it
};

// A task that is dropped when it takes longer: nothing is returned then, or false for a task without a
// result.
template <class T> class [[nodiscard]] Within final : Loop::Timer {
  public:
    [[gnu::noinline]] Within(Loop &loop, uint64_t ms, Task<T> task)
        : loop_(loop), ms_(ms), task_(std::move(task)) {}
    [[gnu::noinline]] ~Within() override = default;
    bool await_ready() const { return false; }
    bool await_suspend(std::coroutine_handle<> who) {
        who_ = who;
        loop_.at(loop_.now_ms() + ms_, *this);
        return !task_.start(who);
    }
    auto await_resume() {
        leave();
        if constexpr (std::is_void_v<T>) {
            return !late_;
        } else {
            return late_ ? std::optional<T>() : std::optional<T>(task_.take());
        }
    }

  private:
    void wake() override {
        late_ = true;
        {
            const Task<T> dropped = std::move(task_);
        }
        who_.resume();
    }

    Loop &loop_;
    uint64_t ms_;
    Task<T> task_;
    std::coroutine_handle<> who_;
    bool late_ = false;
};

template <class T> Within<T> within(Loop &loop, uint64_t ms, Task<T> task) {
    return Within<T>(loop, ms, std::move(task));
}

} // namespace kube32::async
