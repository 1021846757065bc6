// The calls for timed edges. hardware/_signal_calls.py gives the same results.
#include "kube32/hardware/signal_calls.hpp"

#include "drivers.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/base/words.hpp"
#include "kube32/generated/messages_hardware.hpp"
#include "kube32/platform/external_ram.hpp"
#include "kube32/platform/files.hpp"

#include <cstdlib>
#include <new>

namespace kube32::hardware {

// Setting a pin's mode ends its watch without telling the queue.
bool SignalCalls::is_active(const EdgeQueue::Watch &watch) const {
    return watch.edges != 0 && drivers_.gpio.is_watched(watch.pin);
}

bool SignalCalls::create_queue(uint32_t capacity) {
    if (capacity == 0) {
        const bool has_plenty = platform::has_external_ram() || platform::heap_free_bytes() == SIZE_MAX;
        capacity = has_plenty ? edge_queue : edge_queue_small;
    }
    const size_t bytes = EdgeQueue::bytes_for(capacity);
    void *block =
        memory::has_room(memory::Work::queues, bytes) ? drivers_.seam.edges->allocate(bytes) : nullptr;
    queue_ = block == nullptr ? nullptr : new (block) EdgeQueue(capacity);
    return queue_ != nullptr;
}

void SignalCalls::drop_queue() {
    if (queue_ == nullptr) {
        return;
    }
    for (const EdgeQueue::Watch &watch : queue_->watches) {
        if (is_active(watch)) {
            drivers_.gpio.end_interrupts(watch.pin);
        }
    }
    std::free(std::exchange(queue_, nullptr));
}

int32_t SignalCalls::watch_edges(uint32_t pin, uint32_t edges, uint32_t capacity) {
    Gpio &gpio = drivers_.gpio;
    if (!contains(held_.outputs | held_.inputs, pin)) {
        return abi::K32_ERR_PERM;
    }
    if (edges > uint32_t(abi::K32_EDGE_RISING | abi::K32_EDGE_FALLING) ||
        capacity > uint32_t(abi::K32_EDGES_MAX_CAPACITY) || (edges != 0 && gpio.is_output(pin))) {
        return abi::K32_ERR_INVAL;
    }
    if (queue_ == nullptr && (edges == 0 || !create_queue(capacity))) {
        return edges == 0 ? 0 : int32_t(abi::K32_ERR_NOMEM);
    }
    EdgeQueue::Watch *unused = nullptr;
    bool has_others = false;
    for (EdgeQueue::Watch &watch : queue_->watches) {
        if (watch.pin == pin && is_active(watch)) {
            gpio.end_interrupts(pin);
        }
        if (is_active(watch)) {
            has_others = true;
        } else {
            watch = {};
            unused = &watch;
        }
    }
    if (edges == 0) {
        if (!has_others) {
            drop_queue();
        }
        return 0;
    }
    if (unused == nullptr) {
        return abi::K32_ERR_BUSY;
    }
    *unused = {queue_, uint8_t(pin), uint8_t(edges)};
    gpio.mark_watched(pin);
    return drivers_.seam.edges->watch(*unused);
}

bool SignalCalls::take_news() {
    if (queue_ == nullptr) {
        return false;
    }
    drivers_.seam.edges->catch_up();
    const bool has_news = queue_->has_news != 0;
    if (has_news) {
        queue_->has_news = 0;
    }
    return has_news;
}

void SignalCalls::end_overflow() {
    queue_->has_overflowed = 0;
    for (EdgeQueue::Watch &watch : queue_->watches) {
        if (is_active(watch)) {
            drivers_.seam.edges->watch(watch);
        }
    }
    if (log_) {
        log_(words(text::hardware::edge_overflow, unsigned(queue_->capacity())));
        log_ = nullptr;
    }
}

int32_t SignalCalls::take_edges(MutableBytes into) {
    if (queue_ == nullptr) {
        return 0;
    }
    take_news();
    if (queue_->has_overflowed != 0 && queue_->is_empty()) {
        end_overflow();
        return abi::K32_ERR_IO;
    }
    const uint64_t visible = (held_.outputs | held_.inputs) << 8 | 0xFF; // not the pins of other pods
    int32_t count = 0;
    for (; into.size() >= sizeof(EdgeQueue::Edge) && !queue_->is_empty(); count++) {
        const EdgeQueue::Edge edge = queue_->take();
        store_le<uint32_t>(into.data(), edge.time_us + uint32_t(clock_offset_us_));
        store_le<uint64_t>(into.data() + 4, (uint64_t(edge.high) << 32 | edge.low) & visible);
        into = into.subspan(sizeof edge);
    }
    if (!queue_->is_empty() || queue_->has_overflowed != 0) {
        queue_->has_news = 1;
    }
    return count;
}

async::Task<int32_t> SignalCalls::wait_for_edges(MutableBytes into, uint32_t timeout_ms) {
    const uint64_t until_ms = drivers_.loop.now_ms() + timeout_ms;
    while (true) {
        co_await drivers_.loop.sleep(1);
        const bool is_last = drivers_.loop.now_ms() > until_ms;
        if (const int32_t count = take_edges(into); count != 0 || is_last) {
            co_return count;
        }
    }
}

std::optional<int32_t> SignalCalls::read_edges(const wasm::DeviceCall &call, async::Task<int32_t> &rest) {
    const uint32_t out = call.arguments[0], bytes = call.arguments[1], timeout_ms = call.arguments[2];
    if (!call.memory.holds(out, bytes)) {
        return abi::K32_ERR_FAULT;
    }
    if (bytes < sizeof(EdgeQueue::Edge) || timeout_ms > uint32_t(abi::K32_PULSE_MAX_TIMEOUT_MS)) {
        return abi::K32_ERR_INVAL;
    }
    const MutableBytes into(call.memory.bytes + out, bytes);
    if (const int32_t count = take_edges(into); count != 0 || timeout_ms == 0) {
        return count;
    }
    rest = wait_for_edges(into, timeout_ms);
    return std::nullopt;
}

} // namespace kube32::hardware
