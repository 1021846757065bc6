// For tests: appends each change of an output to the file that KUBE32_PIN_HISTORY names.
// host/kube32/hardware/history.py describes the format.
#pragma once

#include "kube32/base/error.hpp"
#include "kube32/hardware/seam.hpp"

#include <array>
#include <mutex>
#include <optional>
#include <string>

namespace kube32::hardware::models {

class PinHistory {
  public:
    PinHistory() = default;
    ~PinHistory();
    PinHistory(const PinHistory &) = delete;
    PinHistory &operator=(const PinHistory &) = delete;

    // Without the variable, nothing is recorded.
    Error open(std::string_view node);
    // `duty` is empty if the chip does not drive the pin.
    void record(uint32_t pin, std::optional<uint32_t> duty);
    // For the thread that enforces timeouts. It cannot change a pin that is not driven.
    void force(uint32_t pin, bool level);

  private:
    void change(uint32_t pin, std::optional<uint32_t> duty);
    void append(const std::string &pin, std::optional<uint32_t> duty);

    int file_ = -1;
    std::string node_;
    std::mutex mutex_;
    std::array<std::optional<uint32_t>, pin_count> duties_{};
};

} // namespace kube32::hardware::models
