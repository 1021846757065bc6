// The edges of one container's inputs. An interrupt adds them, and the node's task takes them.
#pragma once

#include "kube32/generated/abi.hpp"
#include "kube32/generated/hardware.hpp"

#include <atomic>

namespace kube32::hardware {

// Its edges follow it in the same block, which must be readable while flash is written.
class EdgeQueue {
  public:
    // A record of k32_edges_read. `low` has the pin and the first 24 levels.
    struct Edge {
        uint32_t time_us, low, high;
    };
    static_assert(sizeof(Edge) == abi::K32_EDGE_BYTES);

    // The argument of one pin's interrupt. It is unused if `edges` is 0.
    struct Watch {
        EdgeQueue *queue = nullptr;
        uint8_t pin = 0, edges = 0;

        // Takes the levels of all pins after an edge. False if the queue is full: the caller then ignores the
        // pin until it is watched again, so that noise cannot starve the CPU. It is inlined into IRAM.
        [[gnu::always_inline]] bool record(uint32_t time_us, uint32_t low, uint32_t high) const {
            // A short pulse may have ended by now.
            uint32_t &word = pin < 32 ? low : high;
            if (edges == abi::K32_EDGE_RISING) {
                word |= 1U << pin % 32;
            } else if (edges == abi::K32_EDGE_FALLING) {
                word &= ~(1U << pin % 32);
            }
            return queue->add(time_us, low << 8 | pin, high << 8 | low >> 24);
        }
    };

    static size_t bytes_for(uint32_t capacity) { return sizeof(EdgeQueue) + (capacity + 1) * sizeof(Edge); }
    explicit EdgeQueue(uint32_t capacity) : capacity_(capacity) {}

    uint32_t capacity() const { return capacity_; }
    bool is_empty() const { return first_ == end_; }
    Edge take() {
        const Edge edge = slots()[first_];
        first_ = after(first_);
        return edge;
    }

    std::array<Watch, edge_pins> watches;
    // The interrupt sets both. Nothing is recorded during an overflow, so the gap follows the last edge.
    std::atomic<uint32_t> has_news{0}, has_overflowed{0};

  private:
    [[gnu::always_inline]] Edge *slots() { return reinterpret_cast<Edge *>(this + 1); }
    [[gnu::always_inline]] uint32_t after(uint32_t slot) const { return slot == capacity_ ? 0 : slot + 1; }
    [[gnu::always_inline]] bool add(uint32_t time_us, uint32_t low, uint32_t high) {
        const uint32_t end = end_.load();
        const bool fits = has_overflowed.load() == 0 && after(end) != first_.load();
        if (fits) {
            slots()[end] = {time_us, low, high};
            end_.store(after(end));
        } else {
            has_overflowed.store(1);
        }
        has_news.store(1);
        return fits;
    }

    const uint32_t capacity_;
    std::atomic<uint32_t> first_{0}, end_{0};
};

} // namespace kube32::hardware
