// The heap of a board, counted on the machine that stands in for it: what lives, its peak, the limit, and
// allocations that fail when a test says so.
//
// Programs that are linked with platform/counted count (k32tests, and all of a board's build for this
// machine); in others nothing here has an effect and all numbers are 0. A block takes what ESP-IDF's
// allocator would take, and in a board's build also a place, so that a heap in pieces refuses what it would
// refuse there.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

namespace kube32::heap {

struct Use {
    size_t live;              // bytes, with what the allocator itself takes
    size_t peak;              // the most since `begin_peak`
    size_t blocks;            // that live
    size_t largest;           // the largest block that was asked for since `begin_peak`
    size_t largest_gap;       // in a board's build: the largest piece that is free
    uint64_t allocated;       // how many allocations there were
    size_t least_free;        // in a board's build: the least that was ever free
    size_t largest_unchecked; // the largest `new` that no `memory::has_room` of its size preceded
};
Use use();
void begin_peak();           // from what lives now
void note_new(size_t bytes); // for `largest_unchecked`

// Allocations that would make more than this live fail, beside those that the board has no room for
// (boards/*.yaml).
void limit(size_t bytes);
inline constexpr size_t unlimited = ~size_t(0);

// Lets `count` allocations fail: the one of this number from now (1: the next), and those after it. 0: none.
void fail_at(uint64_t number, uint64_t count = 1);

// While one lives, what its thread allocates belongs to the machine that stands in for the board: images of
// flash, files, what a test notes down. It neither counts nor fails.
class OffBoard {
  public:
    OffBoard();
    ~OffBoard();
    OffBoard(const OffBoard &) = delete;
    OffBoard &operator=(const OffBoard &) = delete;
};

// While one lives, only its thread's blocks of at least this size are off the board.
class LargeOffBoard {
  public:
    explicit LargeOffBoard(size_t bytes);
    ~LargeOffBoard();
    LargeOffBoard(const LargeOffBoard &) = delete;
};

// While one lives, KUBE32_FAILING_ALLOCATIONS counts only every 512th allocation of its thread. A TLS
// handshake makes tens of thousands, and would never succeed otherwise.
class RareFailures {
  public:
    RareFailures();
    ~RareFailures();
    RareFailures(const RareFailures &) = delete;
};

// For containers whose content is never the board's.
template <class T> struct OffBoardMemory {
    using value_type = T;
    OffBoardMemory() = default;
    template <class U> OffBoardMemory(const OffBoardMemory<U> &) {}
    T *allocate(size_t count) {
        const OffBoard machine;
        return std::allocator<T>().allocate(count);
    }
    void deallocate(T *memory, size_t count) { std::allocator<T>().deallocate(memory, count); }
    template <class U> bool operator==(const OffBoardMemory<U> &) const { return true; }
};

} // namespace kube32::heap
