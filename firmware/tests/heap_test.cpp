// The counted heap: what a block costs, allocations that fail, what is not the board's. Sanitizers have a
// heap of their own, which does not count.
#include "kube32/platform/heap.hpp"

#include "testing.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/base/pod_pool.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/platform/files.hpp"

#include <array>
#include <cstdlib>
#include <vector>

using namespace kube32;

namespace {

// The compiler must not know what they do, or it leaves them out.
void *(*volatile take)(size_t) = std::malloc;
void *(*volatile resize)(void *, size_t) = std::realloc;
void (*volatile give)(void *) = std::free;

size_t cost(size_t bytes) {
    const size_t before = heap::use().live;
    void *block = take(bytes);
    const size_t after = heap::use().live;
    give(block);
    return after - before;
}

} // namespace

TEST_CASE("a block takes what it takes on a board: 4 bytes more, 12 at least, in steps of 4" *
          doctest::test_suite(kube32::tests::needs_counted_heap)) {
    const heap::Use before = heap::use();
    const std::array<size_t, 5> costs = {cost(0), cost(1), cost(12), cost(13), cost(1000)};
    const heap::Use after = heap::use();
    CHECK(costs == std::array<size_t, 5>{16, 16, 16, 20, 1004});
    CHECK(after.live == before.live);
    CHECK(after.blocks == before.blocks);
    CHECK(after.allocated == before.allocated + 5);
}

TEST_CASE("the peak counts old and new while a block moves, and keeps its content" *
          doctest::test_suite(kube32::tests::needs_counted_heap)) {
    auto *block = static_cast<uint8_t *>(take(1000));
    void *behind = take(1000); // where the block would grow
    for (int i = 0; i < 1000; i++) {
        block[i] = uint8_t(i * 7);
    }
    heap::begin_peak();
    const size_t before = heap::use().live;
    block = static_cast<uint8_t *>(resize(block, 3000));
    const heap::Use after = heap::use();
    bool same = true;
    for (int i = 0; i < 1000; i++) {
        same = same && block[i] == uint8_t(i * 7);
    }
    give(block);
    give(behind);
    CHECK(same);
    CHECK(after.live == before + 2000);
    CHECK(after.peak == before + 3004);
    CHECK(after.largest == 3000);
}

TEST_CASE("allocations fail when they are told to, and others do not" *
          doctest::test_suite(kube32::tests::needs_counted_heap)) {
    heap::fail_at(2, 2);
    std::array<void *, 5> blocks{};
    for (void *&block : blocks) {
        block = take(10);
    }
    heap::fail_at(0);
    const std::array<bool, 5> there = {blocks[0] != nullptr, blocks[1] != nullptr, blocks[2] != nullptr,
                                       blocks[3] != nullptr, blocks[4] != nullptr};
    for (void *block : blocks) {
        give(block);
    }
    CHECK(there == std::array<bool, 5>{true, false, false, true, true});
}

TEST_CASE("what is not the board's neither counts nor fails" *
          doctest::test_suite(kube32::tests::needs_counted_heap)) {
    const size_t before = heap::use().live;
    heap::limit(before);
    void *refused = take(10);
    void *outside;
    {
        const heap::OffBoard machine;
        outside = take(1 << 20);
    }
    heap::limit(heap::unlimited);
    const size_t after = heap::use().live;
    CHECK(refused == nullptr);
    CHECK(outside != nullptr);
    CHECK(after == before);
    give(outside);
    CHECK(heap::use().live == before);
}

TEST_CASE("a board's heap in pieces refuses what would fit it in one" *
          doctest::test_suite(kube32::tests::needs_board_heap)) {
    const heap::Use before = heap::use();
    constexpr size_t size = 4096; // the least of its class: others would not find their own gap again
    static std::array<void *, 4096> blocks;
    size_t count = 0;
    while (count < blocks.size() && (blocks[count] = take(size)) != nullptr) {
        count++;
    }
    for (size_t i = 0; i < count; i += 2) {
        give(blocks[i]);
    }
    void *large = take(3 * size);
    void *fits = take(size);
    give(large);
    give(fits);
    for (size_t i = 1; i < count; i += 2) {
        give(blocks[i]);
    }
    const heap::Use after = heap::use();
    CHECK(count > 20);
    CHECK(large == nullptr);
    CHECK(fits != nullptr);
    CHECK(after.live == before.live);
    CHECK(after.largest_gap == before.largest_gap);
}

TEST_CASE("a board's heap rounds a block up to its size class, and a reallocation returns the excess" *
          doctest::test_suite(kube32::tests::needs_board_heap)) {
    constexpr size_t bytes = 65536 + 4;
    constexpr size_t class_bytes = 65536 + 65536 / 32;
    constexpr size_t header_bytes = 4;
    const size_t before = platform::heap_free_bytes();
    void *block = take(bytes);
    const size_t rounded_cost = before - platform::heap_free_bytes();
    block = resize(block, bytes);
    const size_t trimmed_cost = before - platform::heap_free_bytes();
    give(block);
    CHECK(rounded_cost == class_bytes + header_bytes);
    CHECK(trimmed_cost == bytes + header_bytes);
    CHECK(platform::heap_free_bytes() == before);
}

TEST_CASE("the pod pool takes only its own size of a board's heap" *
          doctest::test_suite(kube32::tests::needs_board_heap)) {
    constexpr size_t budget = 65536 + 16;
    memory::open_pod_pool(0); // it allocates its mutex once
    const size_t before = platform::heap_free_bytes();
    memory::open_pod_pool(budget);
    const size_t cost = before - platform::heap_free_bytes();
    memory::open_pod_pool(0);
    CHECK(cost == budget + limits::pod_pool_slack_bytes + 4);
}

namespace {

constexpr size_t reserve = 24576;

// Splits the free heap into gaps of this size, and returns the blocks between them.
std::vector<void *> fragment(size_t gap) {
    std::vector<void *> gaps, pins;
    gaps.reserve(heap::use().largest_gap / gap + 32);
    pins.reserve(gaps.capacity());
    while (void *block = take(gap)) {
        gaps.push_back(block);
        pins.push_back(take(1000));
    }
    for (void *block : gaps) {
        give(block);
    }
    while (void *joined = take(gap + gap / 2)) { // the pin between two gaps can lie in another region
        pins.push_back(joined);
    }
    return pins;
}

} // namespace

TEST_CASE("small work is admitted in a heap that has only small gaps, and asking changes nothing" *
          doctest::test_suite(kube32::tests::needs_board_heap)) {
    memory::set_reserve(reserve);
    const std::vector<void *> pins = fragment(2500);
    const heap::Use before = heap::use();
    const bool admits_small = memory::has_room(memory::Work::grows, 100);
    const bool admits_large = memory::has_room(memory::Work::grows, 4096);
    const bool admits_many = memory::has_free(memory::Work::grows, 4096);
    const bool admits_too_many = memory::has_free(memory::Work::keeps, 100'000'000);
    const heap::Use after = heap::use();
    for (void *block : pins) {
        give(block);
    }
    memory::set_reserve(0);
    CHECK(admits_small);
    CHECK(!admits_large);
    CHECK(admits_many);
    CHECK(!admits_too_many);
    CHECK(after.allocated == before.allocated);
    CHECK(after.live == before.live);
}
