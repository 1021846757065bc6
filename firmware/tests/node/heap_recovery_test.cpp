// When a worker restarts for lack of heap, with a fake clock.
#include "node/heap_recovery.hpp"

#include "../testing.hpp"
#include "desk.hpp"

namespace kube32::heap_recovery {
namespace {

constexpr uint64_t second_ms = 1000, minute_ms = 60 * second_ms, hour_ms = 60 * minute_ms;
constexpr uint64_t slowest_retry_ms = 30 * second_ms; // that of a join

struct Board final : tests::Desk, node::NetworkDriver {
    Board() { reboot(); }

    node::Network *network() override { return &ethernet; }
    void tell(std::string_view) override { reports++; }

    bool is_wireless() const override { return false; }
    bool open(node::Network &) override { return true; }
    bool start(const node::WifiCredentials &, const std::string &) override { return true; }
    void stop() override {}
    bool connect() override { return true; }
    bool has_address() const override { return true; }

    void reboot() {
        recovery.reset();
        now_ms = 0;
        boot_shortage.end();
        commands.emplace(*this);
        recovery.emplace(*this, *commands, &boot_shortage, now_ms);
        ethernet.tick(now_ms);
        ethernet.on_connected();
    }

    // `failing` gets a failure every `period_ms`. Returns whether a restart was requested.
    bool restarts_within(uint64_t ms, memory::Shortage *failing = nullptr, uint64_t period_ms = second_ms) {
        for (uint64_t passed_ms = 0; passed_ms < ms && !commands->is_restart_wanted();
             passed_ms += second_ms) {
            now_ms += second_ms;
            ethernet.tick(now_ms);
            if (failing != nullptr && passed_ms % period_ms == 0) {
                failing->note_failure(now_ms);
            }
            recovery->check(now_ms);
        }
        return commands->is_restart_wanted();
    }

    bool restarts_without_connections(uint64_t ms) {
        return restarts_within(ms, &recovery->connection_shortage(), slowest_retry_ms);
    }

    uint64_t now_ms = 0;
    unsigned reports = 0;
    node::Network ethernet{*this, {}, "board"};
    memory::Shortage boot_shortage{20000};
    std::optional<node::Commands> commands;
    std::optional<node::HeapRecovery> recovery;
};

TEST_CASE("a worker that cannot allocate a connection for minutes restarts, also hours after its boot") {
    Board board;
    CHECK(!board.restarts_within(4 * hour_ms));
    CHECK(!board.restarts_without_connections(150 * second_ms));
    CHECK(board.restarts_without_connections(minute_ms));
}

TEST_CASE("separate short shortages do not restart a worker") {
    Board board;
    for (int round = 0; round < 5; round++) {
        CHECK(!board.restarts_without_connections(2 * minute_ms));
        CHECK(!board.restarts_within(2 * minute_ms));
    }
}

TEST_CASE("a worker without a network does not restart for its connections") {
    Board board;
    CHECK(!board.restarts_without_connections(2 * minute_ms));
    board.ethernet.on_disconnected(0);
    CHECK(!board.restarts_without_connections(hour_ms));
    board.ethernet.on_connected();
    CHECK(!board.restarts_without_connections(2 * minute_ms));
    CHECK(board.restarts_without_connections(2 * minute_ms));
}

TEST_CASE("pods that lack heap restart a worker only soon after its boot") {
    Board board;
    CHECK(!board.restarts_within(25 * second_ms, &board.boot_shortage));
    CHECK(board.restarts_within(10 * second_ms, &board.boot_shortage));
    board.reboot();
    CHECK(!board.restarts_within(10 * minute_ms));
    CHECK(!board.restarts_within(hour_ms, &board.boot_shortage));
}

TEST_CASE("a worker stays up after two restarts that have not helped, and reports that once") {
    Board board;
    REQUIRE(board.restarts_within(minute_ms, &board.boot_shortage));
    board.reboot();
    CHECK(!board.restarts_within(20 * minute_ms));
    REQUIRE(board.restarts_without_connections(5 * minute_ms));
    board.reboot();
    board.reports = 0;
    CHECK(!board.restarts_without_connections(5 * hour_ms));
    CHECK(board.reports == 1);

    board.recovery->connection_shortage().end();
    CHECK(!board.restarts_within(2 * hour_ms));
    CHECK(board.restarts_without_connections(5 * minute_ms));
}

TEST_CASE("restarts that each help for hours are not a series") {
    Board board;
    for (int boot = 0; boot < 4; boot++) {
        CHECK(!board.restarts_within(2 * hour_ms));
        CHECK(board.restarts_without_connections(5 * minute_ms));
        board.reboot();
    }
}

TEST_CASE("a worker that cannot count its restarts stays up") {
    Board board;
    board.unwritable = "heap-restarts";
    CHECK(!board.restarts_without_connections(hour_ms));
    CHECK(board.reports == 1);
}

} // namespace
} // namespace kube32::heap_recovery
