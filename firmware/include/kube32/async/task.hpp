// A piece of work that can wait without a thread: a coroutine.
//
// It begins when it is awaited, or spawned (tasks.hpp). It ends early when it is destroyed, and with it all
// that it waits for. So whoever owns a task cancels it by letting it go, and destructors clean up; only a
// task that is running at that moment must not be destroyed.
#pragma once

#include "kube32/base/request_frame.hpp"

#include <coroutine>
#include <optional>
#include <type_traits>
#include <utility>

namespace kube32::async {

template <class T = void> class Task;

// Whether every task with this result ends with one request. Specialize it beside the type.
template <class T> inline constexpr bool is_response = false;

namespace detail {

class PromiseBase {
  public:
    // Goes on with whoever awaited the task. When the task ended at once, its caller has not yet been
    // suspended.
    struct End {
        bool await_ready() const noexcept { return false; }
        template <class Promise> void await_suspend(std::coroutine_handle<Promise> self) const noexcept {
            const PromiseBase &promise = self.promise();
            if (!promise.begins_ && promise.caller_) {
                promise.caller_.resume(); // which may destroy `self`
            }
        }
        void await_resume() const noexcept {}
    };

    std::suspend_always initial_suspend() const noexcept { return {}; }
    End final_suspend() const noexcept { return {}; }
    void unhandled_exception() const noexcept {}

  private:
    template <class> friend class kube32::async::Task;
    std::coroutine_handle<> caller_;
    bool begins_ = false;
};

struct HeapFrame {};
template <class T> using FrameOf = std::conditional_t<is_response<T>, memory::RequestFrame, HeapFrame>;

template <class T> class Promise : public PromiseBase, public FrameOf<T> {
  public:
    Task<T> get_return_object();
    template <class Value> void return_value(Value &&value) { value_.emplace(std::forward<Value>(value)); }
    T take() { return std::move(*value_); }

  private:
    std::optional<T> value_;
};

template <> class Promise<void> : public PromiseBase {
  public:
    Task<void> get_return_object();
    void return_void() const {}
    void take() const {}
};

} // namespace detail

template <class T> class [[nodiscard]] Task {
  public:
    using promise_type = detail::Promise<T>;
    using Handle = std::coroutine_handle<promise_type>;

    Task() = default;
    explicit Task(Handle handle) : handle_(handle) {}
    Task(Task &&other) noexcept : handle_(std::exchange(other.handle_, {})) {}
    Task &operator=(Task &&other) noexcept {
        std::swap(handle_, other.handle_);
        return *this;
    }
    ~Task() {
        if (handle_) {
            handle_.destroy();
        }
    }

    // Begins; returns whether it is done. Else `caller` goes on when it is.
    bool start(std::coroutine_handle<> caller = {}) {
        auto &promise = handle_.promise();
        promise.caller_ = caller;
        promise.begins_ = true;
        handle_.resume();
        promise.begins_ = false;
        return handle_.done();
    }
    bool done() const { return handle_.done(); }
    // The result of a task that is done.
    T take() { return handle_.promise().take(); }

    bool await_ready() const { return false; }
    bool await_suspend(std::coroutine_handle<> caller) { return !start(caller); }
    T await_resume() { return take(); }

  private:
    Handle handle_;
};

namespace detail {

template <class T> Task<T> Promise<T>::get_return_object() {
    return Task<T>(std::coroutine_handle<Promise<T>>::from_promise(*this));
}

inline Task<void> Promise<void>::get_return_object() {
    return Task<void>(std::coroutine_handle<Promise<void>>::from_promise(*this));
}

} // namespace detail

} // namespace kube32::async
