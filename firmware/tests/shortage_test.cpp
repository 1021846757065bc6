// What a node does when its heap has free bytes, but no block of the size that it needs.
#include "testing.hpp"

#include "kube32/base/array.hpp"
#include "kube32/base/pod_pool.hpp"
#include "kube32/base/shortage.hpp"
#include "kube32/platform/heap.hpp"

TEST_CASE(
    "a shortage lasts from its first failure to its last, until that work succeeds or is no longer tried") {
    using namespace kube32::memory;
    note_success(Need::pod);
    note_success(Need::connection);
    note_shortage(Need::pod, 1000);
    CHECK(shortage_ms() == 0);
    note_shortage(Need::connection, 5000);
    note_shortage(Need::connection, 7000);
    note_shortage(Need::pod, 9000);
    CHECK(shortage_ms() == 8000);
    note_success(Need::pod);
    CHECK(shortage_ms() == 2000);
    note_shortage(Need::connection, 60000);
    CHECK(shortage_ms() == 0);
    note_success(Need::connection);
}

TEST_CASE("a module's table that finds no block in the heap lies in the pod pool" *
          doctest::test_suite(kube32::tests::needs_counted_heap)) {
    using namespace kube32;
    memory::open_pod_pool(4096);
    {
        Array<uint32_t, TableAllocator> table;
        REQUIRE(table.push(7));
        heap::fail_at(1, 2); // to grow in place, and to move
        const bool has_grown = table.resize(1000);
        heap::fail_at(0, 0);
        REQUIRE(has_grown);
        CHECK(memory::pod_pool_occupied_bytes() >= 4000);
        CHECK(table[0] == 7);
        table.truncate(500);
        table.shrink();
        CHECK(memory::pod_pool_occupied_bytes() == 0);
        CHECK(table[0] == 7);
    }
    memory::open_pod_pool(0);
}
