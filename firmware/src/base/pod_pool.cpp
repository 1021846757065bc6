// The pool is a sequence of blocks and gaps, each with a header. There are few, so every search walks them
// all.
#include "kube32/base/pod_pool.hpp"

#include "pool_end.hpp"

#include "kube32/base/array.hpp"
#include "kube32/base/assert.hpp"
#include "kube32/base/memory.hpp"
#include "kube32/base/request_frame.hpp"
#include "kube32/base/shrinking_pool.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/mutex.hpp"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <utility>

namespace kube32::memory {

struct Pool {
    enum class Kind : uint8_t { gap, memory, scratch, record };
    struct alignas(2 * sizeof(void *)) Header {
        uint32_t units : 30; // of sizeof(Header), including this one
        Kind kind : 2;
        LinearMemory *owner;
    };

    Header *begin = nullptr;
    Header *end = nullptr;
    size_t budget_bytes = 0;
    size_t charged_bytes = 0;
    size_t record_bytes = 0;       // how far records may reach down from the end
    bool needs_compaction = false; // a pinned memory was in the way
    // Pods have one thread, but `new` may be in need on any. It is never destroyed: `delete` is called to the
    // end of the program.
    Mutex *mutex = nullptr;
    LastResort last_resort = nullptr;
    Promised promised = nullptr;
    void *last_resort_context = nullptr;
    std::atomic<const void *> node_thread = nullptr; // the one that set the last resort

    static size_t units_of(size_t bytes) {
        return bytes / sizeof(Header) + (bytes % sizeof(Header) != 0) + 1;
    }
    static Header *header_of(void *block) { return static_cast<Header *>(block) - 1; }
    static Header *next(Header *at) { return at + at->units; }
    static void put(Header *at, size_t units, Kind kind) {
        at->units = units & 0x3FFFFFFF;
        at->kind = kind;
    }
    static bool is_movable(const Header *at) { return at->kind == Kind::memory && at->owner->pins_ == 0; }
    static void tell_owner(Header *at) { at->owner->data_ = reinterpret_cast<uint8_t *>(at + 1); }

    bool may_move_memories() const { return node_thread == nullptr || node_thread == current_thread(); }

    bool contains(const void *block) const {
        const auto place = reinterpret_cast<uintptr_t>(block);
        // An empty block at the end would begin at `end`, so none is made.
        return place >= reinterpret_cast<uintptr_t>(begin) && place < reinterpret_cast<uintptr_t>(end);
    }

    Header *last() const {
        Header *at = begin;
        while (next(at) != end) {
            at = next(at);
        }
        return at;
    }

    void join_gaps() const {
        for (Header *at = begin; at != end; at = next(at)) {
            while (at->kind == Kind::gap && next(at) != end && next(at)->kind == Kind::gap) {
                put(at, size_t(at->units) + next(at)->units, Kind::gap);
            }
        }
    }

    void release(void *block) const {
        KUBE32_ASSERT(header_of(block)->kind != Kind::gap);
        header_of(block)->kind = Kind::gap;
        join_gaps();
    }

    // Moves each memory down to the block before it.
    void compact() {
        KUBE32_ASSERT(may_move_memories());
        needs_compaction = false;
        for (Header *at = begin; at != end; at = next(at)) {
            Header *after = next(at);
            if (at->kind != Kind::gap || after == end) {
                continue;
            }
            if (is_movable(after)) {
                const size_t gap_units = at->units;
                std::memmove(at, after, after->units * sizeof(Header));
                tell_owner(at);
                put(next(at), gap_units, Kind::gap);
                join_gaps();
            } else if (after->kind == Kind::memory) {
                needs_compaction = true;
            }
        }
    }

    // From the start of the first gap that is large enough.
    void *take_low(size_t bytes, Kind kind) {
        const size_t units = units_of(bytes);
        for (const bool is_compact : {false, true}) {
            for (Header *at = begin; at != end && (is_compact || at->kind != Kind::record); at = next(at)) {
                if (at->kind == Kind::gap && at->units >= units) {
                    if (at->units > units) {
                        put(at + units, at->units - units, Kind::gap);
                    }
                    put(at, units, kind);
                    return at + 1;
                }
            }
            if (!is_compact) {
                compact();
            }
        }
        return nullptr;
    }

    // The last gap that is large enough. Between memories a record would obstruct their compaction.
    Header *find_high(size_t units, bool may_obstruct) const {
        Header *found = nullptr;
        for (Header *at = begin; at != end; at = next(at)) {
            if (at->kind == Kind::gap && at->units >= units) {
                found = at;
            } else if (!may_obstruct && (at->kind == Kind::memory || at->kind == Kind::scratch)) {
                found = nullptr;
            }
        }
        return found;
    }

    // From the end of that gap. `slack_bytes`: how far it may lie below the part for records.
    void *take_high(size_t bytes, bool may_obstruct, size_t slack_bytes = 0) const {
        const size_t units = units_of(std::max<size_t>(bytes, 1));
        Header *const found = find_high(units, may_obstruct);
        if (found == nullptr) {
            return nullptr;
        }
        const size_t rest = found->units - units;
        if (!may_obstruct && size_t(end - (found + rest)) * sizeof(Header) > record_bytes + slack_bytes) {
            return nullptr;
        }
        put(found, rest, Kind::gap);
        put(found + rest, units, Kind::record);
        return found + rest + 1;
    }

    // Enlarges a block where it is, by moving the memories after it up into the next gap.
    bool push_up(Header *own, size_t units) const {
        KUBE32_ASSERT(may_move_memories());
        if (units <= own->units) {
            return true;
        }
        const size_t more = units - own->units;
        Header *const first = next(own);
        Header *gap = first;
        while (gap != end && is_movable(gap)) {
            gap = next(gap);
        }
        if (gap == end || gap->kind != Kind::gap || gap->units < more) {
            return false;
        }
        if (gap->units > more) {
            put(gap + more, gap->units - more, Kind::gap);
        }
        std::memmove(first + more, first, size_t(gap - first) * sizeof(Header));
        for (Header *at = first + more; at != gap + more; at = next(at)) {
            tell_owner(at);
        }
        put(own, units, own->kind);
        return true;
    }

    bool resize(LinearMemory &memory, size_t bytes) {
        if (memory.data_ != nullptr && push_up(header_of(memory.data_), units_of(bytes))) {
            return true;
        }
        if (memory.data_ != nullptr) {
            compact();
            if (push_up(header_of(memory.data_), units_of(bytes))) {
                return true;
            }
        }
        void *block = take_low(bytes, Kind::memory);
        if (block == nullptr) {
            return false;
        }
        header_of(block)->owner = &memory;
        if (memory.data_ == nullptr) {
            std::memset(block, 0, bytes);
        } else {
            std::memcpy(block, memory.data_, memory.size_);
            release(memory.data_);
        }
        memory.data_ = static_cast<uint8_t *>(block);
        return true;
    }
};

namespace {

constinit Pool pool;

bool has_small_pool() {
    return pool.begin != nullptr && limits::tls_full_records == 0;
}

bool prefers_pool(size_t bytes) {
    return pool.begin != nullptr && !has_room(Work::prefers, bytes);
}

// ESP-IDF's `malloc` rounds a block up to its size class, which is kilobytes for a pool. Its `realloc`
// returns that excess to the heap.
void *take_exactly(size_t bytes) {
    void *const block = std::malloc(bytes);
    void *const trimmed = block != nullptr ? std::realloc(block, bytes) : nullptr;
    return trimmed != nullptr ? trimmed : block;
}

// Never takes space that the budget grants to a linear memory.
void *take_from_slack(size_t bytes) {
    constexpr size_t header_bytes = 512; // of all linear memories, with their padding
    const Guard guard(*pool.mutex);
    return pool.take_high(bytes, false, size_t(limits::pod_pool_slack_bytes) - header_bytes);
}

} // namespace

void open_pod_pool(size_t bytes) {
    if (pool.mutex == nullptr) {
        pool.mutex = new Mutex;
    }
    const Guard guard(*pool.mutex);
    if (pool.begin != nullptr &&
        (pool.begin->kind != Pool::Kind::gap || Pool::next(pool.begin) != pool.end)) {
        return;
    }
    std::free(pool.begin);
    const size_t units = bytes == 0 ? 0 : size_t(bytes + limits::pod_pool_slack_bytes) / sizeof(Pool::Header);
    pool.begin =
        units == 0 ? nullptr : static_cast<Pool::Header *>(take_exactly(units * sizeof(Pool::Header)));
    pool.end = pool.begin == nullptr ? nullptr : pool.begin + units;
    pool.budget_bytes = pool.begin == nullptr ? 0 : bytes;
    if (pool.begin != nullptr) {
        Pool::put(pool.begin, units, Pool::Kind::gap);
    }
}

size_t unused_pool_end(bool may_move) {
    const Guard guard(*pool.mutex);
    if (may_move) {
        pool.compact();
    }
    const Pool::Header *const last = pool.last();
    return last->kind == Pool::Kind::gap ? (last->units - 1) * sizeof(Pool::Header) : 0;
}

void cut_pool_end(size_t bytes) {
    const Guard guard(*pool.mutex);
    Pool::Header *const last = pool.last();
    const size_t units = bytes / sizeof(Pool::Header);
    if (units == 0 || last->kind != Pool::Kind::gap ||
        last->units <= units) { // another task has taken a block
        return;
    }
    Pool::put(last, last->units - units, Pool::Kind::gap);
    pool.end -= units;
    pool.budget_bytes -= bytes;
    // ESP-IDF's allocator shrinks a block in place, and so does the simulated heap.
    Pool::Header *const before = pool.begin;
    pool.begin =
        static_cast<Pool::Header *>(std::realloc(before, size_t(pool.end - before) * sizeof *before));
    KUBE32_ASSERT(pool.begin == before);
}

void expect_containers(size_t count) {
    pool.record_bytes = size_t(count * limits::pod_pool_overhead_bytes);
}

size_t pod_pool_bytes() {
    return pool.budget_bytes;
}

size_t pod_pool_free_bytes() {
    return pool.budget_bytes - pool.charged_bytes;
}

size_t pod_pool_occupied_bytes() {
    if (pool.begin == nullptr) {
        return 0;
    }
    const Guard guard(*pool.mutex);
    size_t units = 0;
    for (Pool::Header *at = pool.begin; at != pool.end; at = Pool::next(at)) {
        units += at->kind == Pool::Kind::gap ? 0 : at->units;
    }
    return units * sizeof(Pool::Header);
}

size_t largest_for_pod() {
    if (pool.begin == nullptr) {
        return 0;
    }
    const Guard guard(*pool.mutex);
    size_t most = 0;
    size_t units = 0;
    for (Pool::Header *at = pool.begin; at != pool.end; at = Pool::next(at)) {
        units = at->kind == Pool::Kind::record ? 0 : units + (at->kind == Pool::Kind::gap ? at->units : 0);
        most = std::max(most, units);
    }
    return std::max<size_t>(most, 2) * sizeof(Pool::Header) - sizeof(Pool::Header) -
           LinearMemory::padding_bytes;
}

bool LinearMemory::reserve(uint64_t bytes) {
    if (bytes > SIZE_MAX - padding_bytes) {
        return false;
    }
    if (pool.begin == nullptr || (data_ != nullptr && !pool.contains(data_))) {
        if (data_ != nullptr) {
            return false;
        }
        data_ = static_cast<uint8_t *>(std::calloc(size_t(bytes) + padding_bytes, 1));
        size_ = data_ == nullptr ? 0 : size_t(bytes);
        return data_ != nullptr;
    }
    KUBE32_ASSERT(pins_ == 0);
    // The kubelet admits a new memory by its container's precedence.
    const uint64_t promised_bytes =
        data_ != nullptr && pool.promised != nullptr ? pool.promised(pool.last_resort_context) : 0;
    const Guard guard(*pool.mutex);
    const size_t others_bytes = pool.charged_bytes - (data_ == nullptr ? 0 : charged_bytes());
    if (!admits_pod(bytes, pool.budget_bytes - others_bytes + waived_bytes(), promised_bytes) ||
        !pool.resize(*this, size_t(bytes) + padding_bytes)) {
        return false;
    }
    size_ = size_t(bytes);
    pool.charged_bytes = others_bytes + charged_bytes();
    return true;
}

void LinearMemory::release() {
    if (pool.contains(data_)) {
        pool.charged_bytes -= charged_bytes();
    }
    give_back(std::exchange(data_, nullptr));
    size_ = 0;
}

// A memory that is pinned nearly all the time would otherwise never move.
void LinearMemory::unpin() {
    KUBE32_ASSERT(pins_ != 0);
    if (--pins_ == 0 && pool.needs_compaction) {
        const Guard guard(*pool.mutex);
        pool.compact();
    }
}

void *take_record(size_t bytes) {
    // A record at the pool's end would keep it from shrinking.
    const bool may_shrink = pod_pool_floor_bytes() != 0 && pool.budget_bytes > pod_pool_floor_bytes();
    if (!may_shrink && prefers_pool(bytes)) {
        const Guard guard(*pool.mutex);
        if (void *block = pool.take_high(bytes, false)) {
            return block;
        }
    }
    return std::malloc(bytes);
}

void give_back(void *block) {
    if (!pool.contains(block)) {
        std::free(block);
        return;
    }
    const Guard guard(*pool.mutex);
    pool.release(block);
}

void *take_anywhere(size_t bytes) {
    void *block = std::malloc(bytes);
    if (block == nullptr && pool.begin != nullptr) {
        const Guard guard(*pool.mutex);
        block = pool.take_high(bytes, true);
    }
    return block;
}

void *take_briefly(size_t bytes) {
    if (pool.begin != nullptr && !has_free(Work::grows, bytes)) {
        if (void *block = take_from_slack(bytes)) {
            return block;
        }
    }
    return take_anywhere(bytes);
}

void *RequestFrame::operator new(size_t bytes) {
    if (has_small_pool() && !has_free(Work::grows, limits::tls_handshake_bytes)) {
        if (void *block = take_from_slack(bytes)) {
            return block;
        }
    }
    return ::operator new(bytes);
}

void RequestFrame::operator delete(void *block) {
    if (pool.contains(block)) {
        give_back(block);
    } else {
        ::operator delete(block);
    }
}

RequestScope::RequestScope() {
    buffer_maker = has_small_pool() ? current_thread() : nullptr;
}

RequestScope::~RequestScope() {
    buffer_maker = nullptr;
}

bool has_block_anywhere(size_t bytes) {
    if (platform::heap_has_block(bytes)) {
        return true;
    }
    if (pool.begin == nullptr) {
        return false;
    }
    const Guard guard(*pool.mutex);
    return pool.find_high(Pool::units_of(bytes), true) != nullptr;
}

// Another thread must not take a pod's memory, because the node's thread may be running that pod.
void *take_in_need(size_t bytes) {
    void *block = take_anywhere(bytes); // another task may have freed some of the heap meanwhile
    while (block == nullptr && pool.node_thread == current_thread() &&
           pool.last_resort(pool.last_resort_context)) {
        block = take_anywhere(bytes);
    }
    return block;
}

void set_last_resort(LastResort give, void *context, Promised promised) {
    pool.node_thread = give != nullptr ? current_thread() : nullptr;
    pool.last_resort = give;
    pool.promised = promised;
    pool.last_resort_context = context;
}

} // namespace kube32::memory

namespace kube32 {

// Scratch space lies at the low end. At the high end, records that are made meanwhile would stay below it.
void *ScratchAllocator::resize(void *block, size_t old_bytes, size_t bytes) {
    using memory::Pool;
    using memory::pool;
    constexpr size_t small_bytes = 1024;
    const bool is_in_pool = pool.contains(block);
    void *moved = nullptr;
    if (is_in_pool || (bytes > small_bytes && pool.may_move_memories() && memory::prefers_pool(bytes))) {
        const Guard guard(*pool.mutex);
        if (is_in_pool && pool.push_up(Pool::header_of(block), Pool::units_of(bytes))) {
            return block;
        }
        moved = pool.take_low(bytes, Pool::Kind::scratch);
    }
    // A translation holds its large blocks while others work, so it must not exhaust the heap.
    constexpr size_t brief_bytes = 4096;
    if (moved == nullptr && bytes > brief_bytes &&
        !memory::has_free(memory::Work::queues, is_in_pool ? bytes : bytes - old_bytes)) {
        return nullptr;
    }
    if (moved == nullptr && !is_in_pool) {
        return std::realloc(block, bytes);
    }
    moved = moved != nullptr ? moved : std::malloc(bytes);
    if (moved != nullptr && block != nullptr) {
        std::memcpy(moved, block, old_bytes);
        release(block);
    }
    return moved;
}

void *TableAllocator::resize(void *block, size_t old_bytes, size_t bytes) {
    using memory::pool;
    constexpr size_t small_bytes = 1024;
    const bool is_in_pool = pool.contains(block);
    // During a boot the space for records is partly unused, because the listed Pod objects are in the heap.
    const bool is_record = block == nullptr && bytes > small_bytes && memory::has_small_pool();
    void *moved = is_record ? memory::take_record(bytes) : std::realloc(is_in_pool ? nullptr : block, bytes);
    if (moved != nullptr && !is_in_pool) {
        return moved;
    }
    // A heap that is short, and not only fragmented, must not be relieved at the cost of the pods.
    const bool may_use_pool = pool.begin != nullptr && bytes > small_bytes &&
                              bytes <= limits::pod_pool_slack_bytes &&
                              memory::has_free(memory::Work::queues, bytes);
    const bool is_pool_fixed = memory::pod_pool_floor_bytes() == 0; // a table would keep it from shrinking
    if (moved == nullptr && may_use_pool && is_pool_fixed) {
        moved = memory::take_from_slack(bytes);
    }
    if (moved != nullptr && block != nullptr) {
        std::memcpy(moved, block, std::min(old_bytes, bytes));
        release(block);
    }
    return moved;
}

void ScratchAllocator::release(void *block) {
    memory::give_back(block);
}

} // namespace kube32
