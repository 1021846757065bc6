// The numbers that pods store with their output pins (k32_gpio_save). Each pin has one file, which the pin's
// next holder overwrites, so nothing needs to be collected.
#pragma once

#include "kube32/async/tasks.hpp"

#include <string>
#include <vector>

namespace kube32::hardware {

class SavedOutputs {
  public:
    explicit SavedOutputs(async::Loop &loop) : loop_(loop), timer_(loop) {}
    ~SavedOutputs() { flush(); }

    // Both return the result of the host function. `holder` identifies the pod or its controller.
    int32_t save(uint32_t pin, std::string_view holder, int32_t value);
    int32_t load(uint32_t pin, std::string_view holder) const;
    // These implement Board::saved_outputs and Board::put_saved_output.
    std::string lines() const;
    int32_t put(std::string_view line);

    std::string folder;

  private:
    struct Pending {
        uint32_t pin;
        std::string content;
    };
    std::string path_of(uint32_t pin) const;
    // Includes a write that is pending.
    std::string content_of(uint32_t pin) const;
    // A write that fails stays pending.
    void flush();
    uint64_t wait_ms() const;
    async::Task<void> flush_later();

    async::Loop &loop_;
    std::vector<Pending> pending_;
    uint64_t budget_full_ms_ = 0; // when a whole burst of writes is allowed again
    bool has_timer_ = false;
    bool has_failed_ = false; // the last flush
    async::Tasks timer_;
};

} // namespace kube32::hardware
