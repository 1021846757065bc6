// The line of requests and handshakes on a board without PSRAM.
#include "../../src/net/work_ticket.hpp"

#include "kube32/async/tasks.hpp"
#include "kube32/base/memory.hpp"
#include "kube32/platform/heap.hpp"

#include "../../platform/common/profile.hpp"
#include "../testing.hpp"

TEST_CASE("work begins in order if it is alone or its claim fits, and an old claim shrinks" *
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
        handshake.release();
        CHECK(first.take(loop, 5000));
    }
    heap::limit(heap::unlimited);
    memory::set_reserve(0);
    REQUIRE(platform::choose_profile("sim"));
}

TEST_CASE(
    "on a short heap, work waits for slow work too, and what has not allocated yet waits outside the line" *
    doctest::test_suite(kube32::tests::needs_counted_heap)) {
    using namespace kube32;
    REQUIRE(platform::choose_profile("board"));
    async::Loop loop;
    memory::set_reserve(20'000);
    heap::limit(heap::use().live + 19'000);
    {
        const auto pause = [](async::Loop &on) -> async::Task<void> { co_await on.sleep(1050); };
        net::WorkTicket handshake, request;
        CHECK(handshake.take(loop, 16'000));
        loop.run(pause(loop));
        CHECK(!request.take(loop, 5000));
        const uint64_t began_ms = loop.now_ms();
        loop.run(net::WorkTicket::until_affordable(loop, 5000, 100));
        CHECK(loop.now_ms() - began_ms >= 100);
        handshake.release();
        net::WorkTicket lease;
        CHECK(lease.take(loop, 5000, net::WorkTicket::Priority::urgent)); // before the request that waits
        lease.release();
        request.release();
        heap::limit(heap::use().live + 9000);
        loop.run(net::WorkTicket::until_affordable(loop, 5000, UINT32_MAX)); // nobody would free memory
        CHECK(request.take(loop, 5000));
    }
    heap::limit(heap::unlimited);
    memory::set_reserve(0);
    REQUIRE(platform::choose_profile("sim"));
}

TEST_CASE("a large module load waits for heap even if it is alone, and says that it wants some" *
          doctest::test_suite(kube32::tests::needs_counted_heap)) {
    using namespace kube32;
    REQUIRE(platform::choose_profile("board"));
    async::Loop loop;
    memory::set_reserve(20'000);
    heap::limit(heap::use().live + 19'000);
    {
        bool has_begun = false;
        const auto load = [&]() -> async::Task<void> {
            co_await net::WorkTicket::until_affordable(loop, 14'000, UINT32_MAX);
            has_begun = true;
        };
        const auto test = [&]() -> async::Task<void> {
            async::Tasks tasks(loop);
            tasks.spawn(load());
            while (!has_begun && !net::WorkTicket::is_heap_wanted(loop)) {
                co_await loop.sleep(5);
            }
            CHECK(!has_begun);
            heap::limit(heap::unlimited);
            while (!has_begun) {
                co_await loop.sleep(5);
            }
        };
        loop.run(test());
    }
    memory::set_reserve(0);
    REQUIRE(platform::choose_profile("sim"));
}
