// What a node does when its heap has free bytes, but no block of the size that it needs.
#include "testing.hpp"

#include "kube32/base/array.hpp"
#include "kube32/base/pod_pool.hpp"
#include "kube32/base/shortage.hpp"
#include "kube32/platform/heap.hpp"
#include "kube32/wasm/module.hpp"

#include <array>

TEST_CASE("a shortage lasts from its first failure to its last, and ends with a long pause") {
    kube32::memory::Shortage shortage(20000);
    CHECK(shortage.duration_ms() == 0);
    shortage.note_failure(5000);
    CHECK(shortage.duration_ms() == 0);
    shortage.note_failure(7000);
    shortage.note_failure(24000); // a watch that backs off
    CHECK(shortage.duration_ms() == 19000);
    shortage.note_failure(60000);
    CHECK(shortage.duration_ms() == 0);
    shortage.note_failure(61000);
    CHECK(shortage.duration_ms() == 1000);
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

TEST_CASE("tables in the pod pool leave the whole budget to linear memories" *
          doctest::test_suite(kube32::tests::needs_counted_heap)) {
    using namespace kube32;
    memory::open_pod_pool(40'000);
    memory::expect_containers(1);
    {
        std::array<Array<uint8_t, TableAllocator>, 5> tables;
        size_t placed = 0;
        for (auto &table : tables) {
            heap::fail_at(1, 1);
            placed += size_t(table.resize(4000));
        }
        heap::fail_at(0, 0);
        CHECK(placed == 3);
        memory::LinearMemory pod;
        CHECK(pod.reserve(memory::pod_pool_bytes() - limits::pod_pool_overhead_bytes));
    }
    memory::expect_containers(0);
    memory::open_pod_pool(0);
}

TEST_CASE("an active element segment of a mapped module takes no RAM") {
    using namespace kube32;
    // Two functions and a table, with the active segment [1, 0, 1] and the passive one [0, 1].
    static constexpr std::array<uint8_t, 51> bytes = {
        0, 'a', 's', 'm', 1, 0,    0, 0, 1,  4,  1, 0x60, 0,    0,    3,    3, 2,
        0, 0,   4,   4,   1, 0x70, 0, 3, 9,  15, 2, 0,    0x41, 0,    0x0B, 3, 0x81,
        0, 0,   1,   1,   0, 2,    0, 1, 10, 7,  2, 2,    0,    0x0B, 2,    0, 0x0B};
    for (const bool is_mapped : {false, true}) {
        wasm::MemorySource source(bytes, is_mapped);
        wasm::Module module;
        REQUIRE(!wasm::Module::load(source, {.pod_rules = false}, module));
        CHECK(module.elements.size() == (is_mapped ? 2 : 5));
        std::array<uint32_t, 2> entries{};
        module.copy_elements(module.element_segments[0], 0, entries);
        CHECK(entries == std::array<uint32_t, 2>{1, 0});
        module.copy_elements(module.element_segments[0], 1, entries);
        CHECK(entries == std::array<uint32_t, 2>{0, 1});
        module.copy_elements(module.element_segments[1], 0, entries);
        CHECK(entries == std::array<uint32_t, 2>{0, 1});
    }
}
