// What keeps the heap of a full board without PSRAM usable while its pods start.
#include "../../src/kubelet/load_reservation.hpp"

#include "kube32/base/pod_pool.hpp"
#include "kube32/client/api.hpp"
#include "kube32/platform/heap.hpp"
#include "kube32/proxy/pods.hpp"

#include "../../platform/common/profile.hpp"
#include "../testing.hpp"

#include <vector>

namespace boot_memory_test {

using namespace kube32;

class SmallHeap {
  public:
    explicit SmallHeap(size_t free_bytes) {
        REQUIRE(platform::choose_profile("board"));
        memory::open_pod_pool(20'000);
        memory::expect_containers(1);
        memory::set_reserve(200'000);
        heap::limit(heap::use().live + free_bytes);
    }
    SmallHeap(const SmallHeap &) = delete;
    SmallHeap &operator=(const SmallHeap &) = delete;
    ~SmallHeap() {
        heap::limit(heap::unlimited);
        memory::set_reserve(0);
        memory::expect_containers(0);
        CHECK(memory::pod_pool_occupied_bytes() == 0);
        memory::open_pod_pool(0);
        CHECK(platform::choose_profile("sim"));
    }
};

template <class T> [[gnu::noinline]] async::Task<T> task_of() {
    co_return T();
}

template <class T> bool has_frame_in_pool() {
    const async::Task<T> task = task_of<T>();
    return memory::pod_pool_occupied_bytes() != 0;
}

TEST_CASE("only a request's frames borrow from the pool, and only on a short heap" *
          doctest::test_suite(tests::needs_counted_heap)) {
    {
        const SmallHeap ample(300'000);
        CHECK(!has_frame_in_pool<client::Answer>());
    }
    const SmallHeap scarce(200'000);
    CHECK(has_frame_in_pool<client::Answer>());
    CHECK(has_frame_in_pool<proxy::PodAnswer>());
    CHECK(!has_frame_in_pool<bool>());
}

TEST_CASE("a request's frames leave the whole budget to linear memories" *
          doctest::test_suite(tests::needs_counted_heap)) {
    const SmallHeap scarce(200'000);
    std::vector<async::Task<client::Answer>> requests(400);
    for (auto &request : requests) {
        request = task_of<client::Answer>();
    }
    CHECK(memory::pod_pool_occupied_bytes() > limits::pod_pool_slack_bytes);
    memory::LinearMemory pod;
    CHECK(pod.reserve(memory::pod_pool_bytes() - limits::pod_pool_overhead_bytes));
}

TEST_CASE("one module at a time reserves the heap for its tables, and never the heap's reserve" *
          doctest::test_suite(tests::needs_counted_heap)) {
    const SmallHeap board(230'000);
    bool is_taken = false;
    kubelet::LoadReservation replica(is_taken);
    {
        kubelet::LoadReservation first(is_taken);
        first.try_hold(40'000);
        CHECK(!first.is_granted());
        first.try_hold(10'000);
        CHECK(first.is_granted());
        CHECK(!memory::has_free(memory::Work::grows, 25'000));
        first.free_block();
        CHECK(memory::has_free(memory::Work::grows, 25'000));
        replica.try_hold(10'000);
        CHECK(!replica.is_granted());
    }
    replica.try_hold(10'000);
    CHECK(replica.is_granted());
}

} // namespace boot_memory_test
