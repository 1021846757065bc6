// The host functions for SPI, LED strips and timed edges, with what one container has set up through them.
#pragma once

#include "kube32/hardware/board.hpp"
#include "kube32/hardware/signal_seam.hpp"

namespace kube32::hardware {

// It exists from the container's first such call, and the claim must outlive it.
class SignalCalls {
  public:
    static bool handles(wasm::AbiFunctionId function);

    // `clock_offset_us` is the pod's clock minus the node's, and `log` writes to the container's log.
    SignalCalls(Claim &claim, const int64_t &clock_offset_us, std::function<void(std::string_view)> log)
        : drivers_(claim.drivers_), held_(claim.allocation()), clock_offset_us_(clock_offset_us),
          log_(std::move(log)) {}
    ~SignalCalls() { drop_queue(); }
    SignalCalls(const SignalCalls &) = delete;
    SignalCalls &operator=(const SignalCalls &) = delete;

    // As Claim::call.
    std::optional<int32_t> call(const wasm::DeviceCall &call, async::Task<int32_t> &rest);
    // The pins that it has driven.
    Bits outputs() const { return outputs_; }
    bool records_edges() const { return queue_ != nullptr; }
    // Whether a tick is due: once for new edges, and once after each read that left something.
    bool take_news();

  private:
    int32_t open_spi(const uint32_t *a);
    void make_idle(const SpiBus &bus);
    std::optional<int32_t> transfer_spi(const wasm::DeviceCall &call, async::Task<int32_t> &rest);
    std::optional<int32_t> write_strip(const wasm::DeviceCall &call, async::Task<int32_t> &rest);

    int32_t watch_edges(uint32_t pin, uint32_t edges, uint32_t capacity);
    bool create_queue(uint32_t capacity);
    bool is_active(const EdgeQueue::Watch &watch) const;
    void drop_queue();
    std::optional<int32_t> read_edges(const wasm::DeviceCall &call, async::Task<int32_t> &rest);
    int32_t take_edges(MutableBytes into);
    void end_overflow();
    async::Task<int32_t> wait_for_edges(MutableBytes into, uint32_t timeout_ms);

    Drivers &drivers_;
    const Allocation &held_;
    const int64_t &clock_offset_us_;
    std::function<void(std::string_view)> log_; // empty once an overflow has been logged
    Bits outputs_ = 0;
    std::vector<SpiBus> buses_;
    EdgeQueue *queue_ = nullptr;
};

} // namespace kube32::hardware
