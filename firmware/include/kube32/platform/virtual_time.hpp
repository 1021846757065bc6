// What a node tells and asks the clock of `kube32-cli test`: docs/internals/testing.md.
// A chip has no such clock, so the compiler removes each use.
#pragma once

#include "kube32/base/bytes.hpp"

#include <functional>
#include <string_view>
#include <vector>

struct pollfd;

namespace kube32::platform {

// `pod` identifies a container by its address.
class VirtualTime {
  public:
    enum class Fault : uint8_t { busy_wait = 1, computing, calls };

    uint64_t now_ms() const { return now_ms_; }
    virtual uint64_t unix_ms() const = 0;
    virtual uint64_t pod_unix_ms() const = 0;
    // Whether containers must not start yet.
    virtual bool holds_pods() const = 0;
    virtual uint32_t random() = 0;

    // As `poll`, but it moves the clock instead of waiting.
    virtual int wait(std::vector<pollfd> &sockets, int most_ms) = 0;
    // Replaces the pin's earlier alarm. It rings before the timers of the same instant.
    virtual void set_alarm(uint32_t pin, uint32_t after_ms, std::function<void()> ring) = 0;

    // Another process may have something to read, so the clock must wait for it.
    virtual void note_traffic() = 0;
    // These four add to the test's record.
    virtual void note_pin_change() = 0;
    virtual void note_line(std::string_view space, std::string_view pod, std::string_view line) = 0;
    virtual void note_exit(std::string_view space, std::string_view pod, int32_t code,
                           std::string_view message) = 0;
    virtual void note_event(std::string_view space, std::string_view topic, Bytes payload) = 0;

    virtual void note_clock_read(const void *pod) = 0;
    // Whether the running call must pause for `charges_busy_wait`.
    virtual bool must_yield(const void *pod) = 0;
    // Whether the pod must sleep for 1 ms. It fails the test if the pod holds up the clock.
    virtual bool charges_busy_wait(const void *pod, std::string_view name) = 0;
    // False after too many calls at one instant.
    virtual bool admits_call() = 0;
    [[noreturn]] virtual void fail(Fault fault, std::string_view pod_name) = 0;

  protected:
    ~VirtualTime() = default;
    uint64_t now_ms_ = 0;
};

#ifdef __XTENSA__
inline constexpr bool has_virtual_time = false;
inline constexpr VirtualTime *joined_virtual_time = nullptr;
#else
inline constexpr bool has_virtual_time = true;
inline VirtualTime *joined_virtual_time = nullptr;
#endif

// Null outside a test in virtual time.
[[gnu::always_inline]] inline VirtualTime *virtual_time() {
    return joined_virtual_time;
}

[[gnu::always_inline]] inline void note_traffic() {
    if (VirtualTime *time = virtual_time()) {
        time->note_traffic();
    }
}

} // namespace kube32::platform
