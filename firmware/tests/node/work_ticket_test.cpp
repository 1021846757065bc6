// The line of requests and handshakes on a board without PSRAM.
#include "../../src/net/work_ticket.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/platform/heap.hpp"

#include "../../platform/common/profile.hpp"
#include "../testing.hpp"

TEST_CASE("work begins in order if it is alone or its claim fits, and an old claim holds up nobody" *
          doctest::test_suite(kube32::tests::needs_counted_heap)) {
    using namespace kube32;
    REQUIRE(platform::choose_profile("board"));
    async::Loop loop;
    memory::set_reserve(20'000);
    heap::limit(heap::use().live + 32'000);
    {
        net::WorkTicket first, second, handshake, last;
        CHECK(first.take(loop, 5000));
        CHECK(second.take(loop, 5000));
        CHECK(!handshake.take(loop, 16'000));
        first.release();
        CHECK(!last.take(loop, 5000)); // it would fit, but the handshake came first
        second.release();
        const uint64_t began_ms = loop.now_ms();
        loop.run(handshake.wait(loop));
        loop.run(last.wait(loop));
        CHECK(loop.now_ms() - began_ms >= 1000);
        CHECK(first.take(loop, 5000));
    }
    heap::limit(heap::unlimited);
    memory::set_reserve(0);
    REQUIRE(platform::choose_profile("sim"));
}
