// The pod budget, and the block of the heap that backs it (docs/internals/memory.md).
//
// Linear memories lie at the pool's low end, and are moved together when a gap is too small. Records, which
// cannot move, lie at its high end. Without an open pool, everything comes from the heap.
#pragma once

#include "kube32/generated/limits.hpp"
#include "kube32/platform/mutex.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace kube32::memory {

// What a container with this much linear memory takes from the budget. `pool_overhead` in
// model/footprint.py is the same.
constexpr uint64_t charge_of(uint64_t memory_bytes) {
    return (memory_bytes + 7) / 8 * 8 + limits::pod_pool_overhead_bytes;
}

// Whether a container may start. `promised_bytes` are held for containers that have precedence over it.
constexpr bool admits_pod(uint64_t memory_bytes, uint64_t free_bytes, uint64_t promised_bytes) {
    return promised_bytes <= free_bytes && memory_bytes <= free_bytes &&
           charge_of(memory_bytes) <= free_bytes - promised_bytes;
}

// Takes the budget and `pod_pool_slack_bytes` from the heap. 0 closes the pool. One that is in use stays as
// it is.
void open_pod_pool(size_t bytes);
// Records get the overhead of this many containers, so that they never take the place of a linear memory.
void expect_containers(size_t count);
size_t pod_pool_bytes();      // the budget; 0 without a pool
size_t pod_pool_free_bytes(); // the budget less all charges
// What its blocks occupy, which the charges cover. The rest of them is in the heap.
size_t pod_pool_occupied_bytes();
// The largest linear memory that the records in the pool leave space for.
size_t largest_for_pod();

// A container's linear memory and its charge. Unless it is pinned, it may move whenever any linear memory is
// created, enlarged or unpinned, or scratch space is taken, as by parsing JSON. For the node's thread only.
class LinearMemory {
  public:
    // Loads may read, but not use, this many bytes after the end.
    static constexpr size_t padding_bytes = 8;

    // A container's socket buffers move in the same way, but are charged without a second overhead.
    enum class Use : uint8_t { pod, buffers };

    LinearMemory() = default;
    explicit LinearMemory(Use use) : use_(use) {}
    LinearMemory(const LinearMemory &) = delete;
    LinearMemory &operator=(const LinearMemory &) = delete;
    ~LinearMemory() { release(); }

    // The first call gives zeroed memory. Later ones enlarge it, which needs a pool, and leave the new bytes
    // undefined. They leave promised memory alone, and it must not be pinned. False: nothing has changed.
    bool reserve(uint64_t bytes);
    void release();
    uint8_t *data() const { return data_; }
    size_t size() const { return size_; }

    void pin() { pins_++; }
    void unpin();

  private:
    friend struct Pool;
    size_t waived_bytes() const { return use_ == Use::buffers ? size_t(limits::pod_pool_overhead_bytes) : 0; }
    size_t charged_bytes() const { return size_t(charge_of(size_)) - waived_bytes(); }

    uint8_t *data_ = nullptr;
    size_t size_ = 0;
    uint16_t pins_ = 0;
    Use use_ = Use::pod;
};

class Pin {
  public:
    explicit Pin(LinearMemory &memory) : memory_(memory) { memory_.pin(); }
    Pin(const Pin &) = delete;
    Pin &operator=(const Pin &) = delete;
    ~Pin() { memory_.unpin(); }

  private:
    LinearMemory &memory_;
};

// A block that lives as long as its pod: from the heap while that has plenty, else from the pool. nullptr
// without memory.
void *take_record(size_t bytes);
// Releases a block of `malloc`, or of any function here.
void give_back(void *block);

// The thread on which `new` makes records, if any. A `thread_local` flag would not do: ESP-IDF runs global
// constructors before any task exists.
inline std::atomic<const void *> record_maker = nullptr;

// Calls `make`. What it allocates with `new`, including the frame of a task that it creates, are records.
template <class Make> auto as_records(Make make) {
    struct Scope {
        const void *before = record_maker;
        Scope() { record_maker = current_thread(); }
        ~Scope() { record_maker = before; }
    };
    const Scope scope;
    return make();
}

// The thread on which `new` uses `take_briefly`, if any.
inline std::atomic<const void *> buffer_maker = nullptr;

// For a large buffer that is released soon: from the heap, or else from any gap of the pool. nullptr if there
// is none.
void *take_anywhere(size_t bytes);
// Whether `take_anywhere` would succeed now.
bool has_block_anywhere(size_t bytes);
// The same for `new`. On the thread that set the last resort, it then takes the memory of a pod.
void *take_in_need(size_t bytes);
// Like `take_anywhere`, but it uses the pool's slack before the heap's reserve, which is all that lwIP and
// the Wi-Fi driver have.
void *take_briefly(size_t bytes);
// Takes a pod's memory away, without allocating; false if no pod is left.
using LastResort = bool (*)(void *context);
// The part of the budget that is promised to containers which have run here and will start again.
using Promised = uint64_t (*)(void *context);
void set_last_resort(LastResort give, void *context, Promised promised = nullptr);

} // namespace kube32::memory
