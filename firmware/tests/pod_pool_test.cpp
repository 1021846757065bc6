// The thresholds of the heap, the pod budget, and the pool that backs it.
#include "kube32/base/array.hpp"
#include "kube32/base/memory.hpp"
#include "kube32/base/pod_pool.hpp"
#include "kube32/base/shrinking_pool.hpp"

#include "testing.hpp"

#include <algorithm>
#include <list>
#include <vector>

using namespace kube32;

namespace {

constexpr size_t pod_overhead = limits::pod_pool_overhead_bytes;

// An open pool on a node whose heap never has plenty.
class OpenPool {
  public:
    explicit OpenPool(size_t bytes) {
        memory::open_pod_pool(bytes);
        memory::set_reserve(SIZE_MAX / 3); // three times this is all that a heap without a limit has free
        whole_ = memory::largest_for_pod();
    }
    OpenPool(const OpenPool &) = delete;
    OpenPool &operator=(const OpenPool &) = delete;
    ~OpenPool() {
        CHECK(memory::largest_for_pod() == whole_);
        CHECK(memory::pod_pool_free_bytes() == memory::pod_pool_bytes());
        memory::set_reserve(0);
        memory::expect_containers(0);
        memory::open_pod_pool(0);
        CHECK(memory::pod_pool_bytes() == 0);
    }

  private:
    size_t whole_ = 0;
};

bool is_filled_with(const memory::LinearMemory &block, uint8_t byte) {
    return std::all_of(block.data(), block.data() + block.size(),
                       [byte](uint8_t each) { return each == byte; });
}

} // namespace

TEST_CASE("work is admitted if it leaves its share of the reserve free") {
    using memory::Work;
    struct Row {
        Work work;
        size_t least_free;
    };
    for (const Row row : {Row{Work::keeps, 6144}, Row{Work::queues, 12288}, Row{Work::grows, 24576},
                          Row{Work::prefers, 73728}}) {
        for (const size_t bytes : {size_t(0), size_t(1), size_t(70'000)}) {
            CHECK(memory::admits(row.work, bytes, row.least_free + bytes, 24576));
            CHECK(!memory::admits(row.work, bytes, row.least_free + bytes - 1, 24576));
        }
        CHECK(memory::admits(row.work, 10, 10, 0));
        CHECK(!memory::admits(row.work, 11, 10, 0));
        CHECK(!memory::admits(row.work, SIZE_MAX, SIZE_MAX - 1, 24576));
    }
}

TEST_CASE("a pod is admitted if its charge fits beside what is promised to others") {
    struct Row {
        uint64_t memory;
        uint64_t free;
        uint64_t promised;
        bool is_admitted;
    };
    for (const Row row :
         {Row{65536, 65536 + pod_overhead, 0, true}, Row{65536, 65535 + pod_overhead, 0, false},
          Row{1, 8 + pod_overhead, 0, true}, Row{1, 7 + pod_overhead, 0, false},
          Row{0, pod_overhead, 0, true}, Row{0, pod_overhead, 1, false},
          Row{3072, 20'000 + pod_overhead, 16'928, true}, Row{3072, 20'000 + pod_overhead, 16'929, false},
          Row{0, 10'000, 20'000, false}, Row{UINT64_MAX, 100'000, 0, false}}) {
        CHECK(memory::admits_pod(row.memory, row.free, row.promised) == row.is_admitted);
    }
}

TEST_CASE(
    "whatever came and went, a memory fits exactly if its charge does, and the others keep their bytes") {
    const OpenPool pool(140'000);
    tests::Random random(1);
    struct Pod {
        memory::LinearMemory block;
        uint8_t byte = 0;
    };
    std::list<Pod> pods;
    size_t refused = 0;
    for (int round = 0; round < 3000; round++) {
        const size_t free = memory::pod_pool_free_bytes();
        const auto any = std::next(pods.begin(), ptrdiff_t(random.below(pods.size() + 1)));
        const size_t bytes =
            random.below(4) == 0 ? free - std::min(free, pod_overhead) : random.below(40'000);
        if (any == pods.end()) {
            Pod &pod = pods.emplace_back();
            REQUIRE(pod.block.reserve(bytes) == memory::admits_pod(bytes, free, 0));
            if (pod.block.data() == nullptr) {
                refused++;
                pods.pop_back();
                continue;
            }
            REQUIRE(is_filled_with(pod.block, 0));
            pod.byte = uint8_t(round | 1);
            std::memset(pod.block.data(), pod.byte, bytes);
        } else if (const size_t had = any->block.size(); random.below(2) == 0) {
            REQUIRE(any->block.reserve(had + bytes) ==
                    memory::admits_pod(had + bytes, free + memory::charge_of(had), 0));
            std::memset(any->block.data() + had, any->byte, any->block.size() - had);
        } else {
            pods.erase(any);
        }
        for (const Pod &pod : pods) {
            REQUIRE(is_filled_with(pod.block, pod.byte));
        }
    }
    CHECK(refused > 100);
}

TEST_CASE("a pinned memory stays where it is, and moves as soon as it is unpinned if it was in the way") {
    const OpenPool pool(100'000);
    memory::LinearMemory first;
    memory::LinearMemory pinned;
    memory::LinearMemory large;
    REQUIRE(first.reserve(40'000));
    REQUIRE(pinned.reserve(8'000));
    std::memset(pinned.data(), 7, pinned.size());
    const uint8_t *const place = pinned.data();
    {
        const memory::Pin pin(pinned);
        first.release();
        CHECK(!large.reserve(70'000));
        CHECK(pinned.data() == place);
    }
    CHECK(pinned.data() < place);
    pinned.pin();
    CHECK(large.reserve(70'000));
    CHECK(is_filled_with(pinned, 7));
    pinned.unpin();
}

TEST_CASE("records never take the place of the memories that the budget admits") {
    const OpenPool pool(100'000);
    memory::expect_containers(2);
    std::vector<void *> records(100);
    for (void *&record : records) {
        record = memory::take_record(500);
        REQUIRE(record != nullptr);
    }
    CHECK(memory::pod_pool_occupied_bytes() > 2 * pod_overhead - 1000);
    memory::LinearMemory first;
    memory::LinearMemory second;
    CHECK(first.reserve(30'000));
    CHECK(second.reserve(70'000 - 2 * pod_overhead));
    CHECK(memory::pod_pool_free_bytes() == 0);
    memory::open_pod_pool(0);
    CHECK(memory::pod_pool_bytes() == 100'000);
    std::ranges::for_each(records, memory::give_back);
}

TEST_CASE("scratch arrays keep their content between the heap and the pod pool, and give both back") {
    const OpenPool pool(12'000 - limits::pod_pool_slack_bytes);
    Array<uint32_t, ScratchAllocator> numbers;
    for (uint32_t i = 0; i < 5'000; i++) {
        REQUIRE(numbers.push(i));
        if (i % 1'000 == 10) { // only the middle sizes are both large and fit the pool
            CHECK((memory::pod_pool_occupied_bytes() != 0) == (i == 1'010 || i == 2'010));
        }
    }
    for (uint32_t i = 0; i < 5'000; i++) {
        REQUIRE(numbers[i] == i);
    }
}

TEST_CASE("a shrinking pool forgets pods that have left, also while others come and go" *
          doctest::test_suite(kube32::tests::needs_counted_heap)) {
    constexpr size_t pool_bytes = 512 << 10;
    constexpr size_t small_bytes = 16 << 10;
    constexpr uint64_t step_ms = 10'000;
    memory::open_pod_pool(pool_bytes);
    memory::let_pod_pool_shrink(2 * small_bytes);
    memory::note_pod_demand(pool_bytes, true, 0);
    uint64_t now_ms = 0;
    const auto churn = [&now_ms](int steps) {
        for (int step = 0; step < steps; step++) {
            now_ms += step_ms;
            memory::note_pod_demand(step % 2 == 0 ? small_bytes : 0, true, now_ms);
        }
    };
    churn(5);
    CHECK(!memory::yield_to_heap(small_bytes));
    churn(2);
    CHECK(memory::yield_to_heap(small_bytes));
    CHECK(memory::pod_pool_bytes() < pool_bytes);
    memory::let_pod_pool_shrink(0);
    memory::open_pod_pool(0);
}

TEST_CASE("socket buffers are charged without a second overhead, and move with the memories") {
    constexpr size_t memory_bytes = 8192;
    constexpr size_t buffer_bytes = 5120;
    const OpenPool pool(memory_bytes + pod_overhead + buffer_bytes);
    memory::LinearMemory pod;
    memory::LinearMemory buffers(memory::LinearMemory::Use::buffers);
    REQUIRE(pod.reserve(memory_bytes));
    CHECK(!buffers.reserve(buffer_bytes + 1));
    REQUIRE(buffers.reserve(buffer_bytes));
    CHECK(memory::pod_pool_free_bytes() == 0);

    std::fill_n(buffers.data(), buffers.size(), 7);
    const uint8_t *before = buffers.data();
    pod.release();
    void *scratch = ScratchAllocator::resize(nullptr, 0, memory::largest_for_pod());
    CHECK(buffers.data() != before);
    CHECK(is_filled_with(buffers, 7));
    ScratchAllocator::release(scratch);
}
