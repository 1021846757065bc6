// A board's supervisor, Wi-Fi state and Improv service, with a fake clock and a slow, failing driver.
#include "node/commands.hpp"
#include "node/supervisor.hpp"

#include "../testing.hpp"
#include "desk.hpp"

#include <functional>

using namespace kube32;
using namespace kube32::tests;

namespace {

using LinkState = node::Network::State;

// The node's task keeps running while a driver call blocks, as it does on the chip's other core.
struct FakeBoard final : Desk, node::Supervisor::System, node::NetworkDriver {
    explicit FakeBoard(node::Reset reset = node::Reset::power_on, node::SafeBoot before = {},
                       std::string_view name = "board-7")
        : boot(before), wifi(*this, {"home", "password"}, name), supervisor(*this, wifi, boot, reset) {
        kept = {{"wifi_ssid", "home"}, {"wifi_pass", "password"}};
        commands.note_state("ready");
    }

    node::Network *network() override { return &wifi; }
    uint64_t uptime_ms() const override { return now_ms; }
    void log(std::string_view) override {}
    void abort() override { aborts++; }
    std::string last_access_point() const override { return stored_address; }
    void store_access_point(std::string_view address) override {
        stored_address = address;
        address_writes++;
    }

    bool is_wireless() const override { return true; }
    bool open(node::Network &) override { return ++opens > failing_calls; }
    bool start(const node::WifiCredentials &credentials, const std::string &name) override {
        pass(driver_ms);
        if (during_start) {
            std::exchange(during_start, nullptr)();
        }
        given = credentials;
        hostname = name;
        is_forgotten = false;
        return ++starts > failing_calls;
    }
    void stop() override {
        pass(driver_ms);
        disconnect(8);
    }
    bool connect() override {
        if (++connects <= failing_calls) {
            return false;
        }
        const auto found = access_points.find(given.ssid);
        if (found == access_points.end()) {
            disconnect(201);
        } else if (found->second != given.password) {
            disconnect(given.password.empty() ? 210 : connects % 2 == 0 ? 205 : 15);
        } else {
            is_associated = true;
            wifi.on_connected();
        }
        return true;
    }
    bool connect_to(std::string_view address) override {
        direct_connects++;
        if (address != router_address) {
            disconnect(201);
            return true;
        }
        is_associated = true;
        wifi.on_connected();
        return true;
    }
    std::string access_point() const override { return is_associated ? router_address : ""; }
    bool has_address() const override { return is_associated && has_dhcp; }
    bool probe_gateway() override { return !is_forgotten; }
    bool can_probe_gateway() const override { return has_gateway; }
    std::optional<int> signal_dbm() const override { return own_dbm; }
    bool finds_other_access_point(int least_dbm) override {
        scans++;
        return other_dbm >= least_dbm;
    }
    bool request_full_power() override { return std::exchange(has_reduced_power, false); }

    void disconnect(uint8_t reason) {
        is_associated = false;
        wifi.on_disconnected(reason);
    }
    void pass(uint64_t ms) {
        now_ms += ms;
        if (!is_hung) {
            supervisor.heartbeat();
            supervisor.heard(has_control_plane && has_address() && !is_forgotten ? now_ms : 0);
            packets += commands.improv().poll(now_ms);
        }
    }
    void run(uint64_t seconds) {
        for (const uint64_t end = now_ms + seconds * 1000; now_ms < end;) {
            pass(1000);
            supervisor.tick();
        }
    }
    bool reports(std::string_view text) { return commands.answer("K32_CMD:STATUS").find(text) != text.npos; }
    void improv(const std::string &ssid, const std::string &password) {
        const auto sized = [](const std::string &text) { return char(text.size()) + text; };
        packets = commands.improv().answer(
            improv_packet("\x03" + sized("\x01" + sized(sized(ssid) + sized(password)))));
    }
    bool has_sent(std::string_view body) const { return packets.find(improv_packet(body)) != body.npos; }

    std::map<std::string, std::string> access_points{{"home", "password"}, {"lab:2g", "other key"}};
    uint64_t now_ms = 0;
    uint64_t driver_ms = 1500;
    int failing_calls = 0; // of each function
    bool has_dhcp = true;
    bool has_control_plane = true;
    bool is_forgotten = false; // by the access point, without an event
    bool is_hung = false;
    bool has_gateway = true;
    bool has_reduced_power = false;
    int own_dbm = -50, other_dbm = -100, scans = 0;
    std::function<void()> during_start;

    std::string router_address = "first", stored_address;
    int direct_connects = 0, address_writes = 0;
    int opens = 0, starts = 0, connects = 0, aborts = 0;
    bool is_associated = false;
    node::WifiCredentials given;
    std::string hostname;
    std::string packets;

    node::SafeBoot boot;
    node::Network wifi;
    node::Supervisor supervisor;
    node::Commands commands{*this};
};

} // namespace

TEST_CASE("the radio does not start while the network is held") {
    FakeBoard board;
    board.supervisor.hold_network();
    board.run(10);
    CHECK(board.opens == 0);
    CHECK(!board.supervisor.has_started_network());
    board.supervisor.release_network();
    board.run(10);
    CHECK(board.has_address());
}

TEST_CASE("only the first attempt of a boot goes to the last access point, without a scan") {
    FakeBoard board;
    board.stored_address = "first";
    board.run(10);
    CHECK(board.has_address());
    CHECK(board.direct_connects == 1);
    CHECK(board.connects == 0);
    board.disconnect(8);
    board.run(10);
    CHECK(board.direct_connects == 1);
    CHECK(board.connects == 1);
    CHECK(board.address_writes == 0);
}

TEST_CASE("a board whose last access point is gone scans, and stores the new one") {
    FakeBoard board;
    board.stored_address = "replaced";
    for (int second = 0; second < 10; second++) {
        board.run(1);
        CHECK(!board.wifi.has_failed());
    }
    CHECK(board.has_address());
    CHECK(board.stored_address == "first");
    CHECK(board.address_writes == 1);
}

TEST_CASE("a board that alternates between access points stops storing them") {
    FakeBoard board;
    for (int change = 0; change < 30; change++) {
        board.router_address = change % 2 == 0 ? "first" : "second";
        board.run(10);
        board.disconnect(8);
    }
    CHECK(board.address_writes == 8);
}

TEST_CASE("outputs start before the network once in a boot, and never after a crash") {
    for (const node::Reset reset : {node::Reset::power_on, node::Reset::software, node::Reset::usb}) {
        FakeBoard board(reset);
        CHECK(board.supervisor.claim_early_start());
        CHECK(!board.supervisor.claim_early_start());
    }
    for (const node::Reset reset : {node::Reset::brownout, node::Reset::panic, node::Reset::watchdog}) {
        CHECK(!FakeBoard(reset).supervisor.claim_early_start());
    }
}

TEST_CASE("the restart that ends a safe boot starts the network first, and the next one does not") {
    node::SafeBoot memory{};
    while (!memory.begin(true)) {
    }
    FakeBoard after_safe(node::Reset::software, memory);
    CHECK(!after_safe.supervisor.claim_early_start());
    CHECK(FakeBoard(node::Reset::software, after_safe.boot).supervisor.claim_early_start());
}

TEST_CASE("a slow driver does not make a running node look hung or its link silent") {
    for (const uint64_t driver_ms : {0u, 450u, 1500u, 20000u}) {
        FakeBoard board;
        board.driver_ms = driver_ms;
        for (int change = 1; change <= 8; change++) {
            board.wifi.configure(change % 2 == 0 ? node::WifiCredentials{"home", "password"}
                                                 : node::WifiCredentials{"lab:2g", "other key"});
            board.run(120);
            CHECK(board.starts == change);
        }
        CHECK(board.aborts == 0);
    }
    CHECK(node::Link().look(1000, 2000) == node::Link::Cure::none);
}

TEST_CASE("an idle control plane judges its link by the gateway, not by its own kubelet") {
    FakeBoard board;
    board.supervisor.served(0);
    board.run(3600);
    CHECK(board.starts == 1);
    board.is_forgotten = true;
    for (int second = 0; second < 90; second++) {
        board.supervisor.heard(board.now_ms);
        board.run(1);
    }
    CHECK(board.starts == 2);
    CHECK(!board.supervisor.wants_restart());
}

TEST_CASE("a hung node is aborted") {
    FakeBoard board;
    board.run(10);
    board.is_hung = true;
    board.run(limits::board_stuck_ms / 1000 - 2);
    CHECK(board.aborts == 0);
    board.run(2);
    CHECK(board.aborts > 0);
}

TEST_CASE("a board with a working network does not restart for a control plane that is away") {
    FakeBoard board;
    board.has_gateway = false;
    board.run(10);
    board.has_control_plane = false;
    board.run(3600);
    CHECK(board.starts == 1 + 3600000 / limits::board_recheck_ms);
    const auto access_points =
        std::exchange(board.access_points, {}); // nor for a short outage on top of that
    board.disconnect(200);
    board.run(120);
    board.access_points = access_points;
    board.run(3600);
    CHECK(!board.supervisor.wants_restart());
    CHECK(board.aborts == 0);
}

TEST_CASE("a link is never restarted while its gateway responds") {
    FakeBoard board;
    board.has_control_plane = false;
    board.has_reduced_power = true;
    board.run(3600);
    CHECK(board.starts == 1);
    CHECK(!board.supervisor.wants_restart());
}

TEST_CASE("a link that has just come up is not restarted for the silence before it") {
    FakeBoard board;
    board.has_control_plane = board.has_gateway = false;
    const auto access_points = std::exchange(board.access_points, {});
    board.run(55);
    board.access_points = access_points;
    board.run(20);
    board.has_control_plane = true;
    board.run(600);
    CHECK(board.starts == 1);
}

TEST_CASE("a board without a link at the reduced power restarts with full power") {
    FakeBoard board(node::Reset::brownout);
    board.has_reduced_power = true;
    board.access_points.clear();
    board.run(110);
    CHECK(!board.supervisor.wants_restart());
    board.run(20);
    CHECK(board.supervisor.wants_restart());
    CHECK(!board.has_reduced_power);
}

TEST_CASE("a board leaves a weak access point only for a much stronger one") {
    for (const auto &[own_dbm, other_dbm, scans, starts] :
         std::initializer_list<std::array<int, 4>>{{-70, -30, 0, 1}, {-80, -71, 1, 1}, {-80, -70, 1, 2}}) {
        FakeBoard board;
        board.own_dbm = own_dbm;
        board.other_dbm = other_dbm;
        board.run(90);
        CHECK(board.scans == scans);
        CHECK(board.starts == starts);
    }
}

TEST_CASE("scans become rare if they do not help, until the link is lost") {
    for (const int other_dbm : {-100, -40}) { // the stronger one refuses the board
        FakeBoard board;
        board.own_dbm = -80;
        board.other_dbm = other_dbm;
        board.run(3600);
        CHECK(board.scans == 5);
        board.disconnect(200);
        board.run(70);
        CHECK(board.scans == 6);
    }
}

TEST_CASE("a link that dies silently is restarted, also before the first Lease") {
    for (const bool had_lease : {false, true}) {
        FakeBoard board;
        board.has_control_plane = had_lease;
        board.run(10);
        board.is_forgotten = board.has_control_plane = true;
        board.run(limits::board_silence_ms / 1000 + 5);
        CHECK(!board.is_forgotten);
        board.run(3600);
        CHECK(board.starts == 2);
    }
}

TEST_CASE("a network that stays down restarts the board gracefully, and only once") {
    FakeBoard board;
    board.run(10);
    board.access_points.clear();
    board.disconnect(200);
    board.run(400);
    CHECK(!board.supervisor.wants_restart());
    board.run(60);
    CHECK(board.supervisor.wants_restart());
    FakeBoard next(node::Reset::software);
    next.access_points.clear();
    next.run(3600);
    CHECK(!next.supervisor.wants_restart());
}

TEST_CASE("a new address restarts the board, a lost one does not") {
    FakeBoard board;
    board.run(1);
    for (const char *address : {"", "10.0.0.7", "", "10.0.0.7"}) {
        board.supervisor.note_address(address);
    }
    CHECK(!board.supervisor.wants_restart());
    board.supervisor.note_address("10.0.0.8");
    CHECK(board.supervisor.wants_restart());
}

TEST_CASE("the radio starts after the console, and late in a safe boot") {
    for (const auto reset : {node::Reset::panic, node::Reset::watchdog, node::Reset::brownout}) {
        FakeBoard first(reset);
        first.supervisor.tick();
        CHECK(first.opens == 0);
        first.run(1);
        CHECK(first.starts == 1);
        FakeBoard third(reset, FakeBoard(reset, first.boot).boot);
        CHECK(third.supervisor.is_safe_boot());
        third.run(limits::board_settled_ms / 1000 - 1);
        CHECK(third.opens == 0);
        third.run(10);
        CHECK(third.wifi.state() == LinkState::up);
        third.has_control_plane = false; // it renews no Lease
        third.run(5 * limits::board_silence_ms / 1000);
        CHECK(third.starts == 1);
        third.run(limits::board_safe_ms / 1000);
        CHECK(third.supervisor.wants_restart());
    }
}

TEST_CASE("a board stays on the USB bus when its host has reset it") {
    CHECK(!node::needs_usb_reconnect(node::Reset::usb));
    CHECK(node::needs_usb_reconnect(node::Reset::panic));
}

TEST_CASE("STATUS names what is wrong with the Wi-Fi, until it is fixed") {
    FakeBoard board;
    for (const auto &[command, state, text] : std::initializer_list<std::array<std::string, 3>>{
             {"WIFI:hmoe:password", "not-found", "\"hmoe\" was not found"},
             {"WIFIHEX:610a62:", "not-found", "\"a?b\" was not found"},
             {"WIFI:home:passwrod", "wrong-password", "rejected the password"},
             {"WIFI:home:", "wrong-security", "wrong security mode"},
             {"WIFI:home:password", "up", "state=ready"}}) {
        board.commands.answer("K32_CMD:" + command);
        CHECK(board.reports("networkState=connecting"));
        board.run(6);
        for (int second = 0; second < 3; second++, board.run(1)) {
            CHECK(board.reports("networkState=" + state));
            CHECK(board.reports(text));
        }
    }
    board.disconnect(15); // once is no verdict
    CHECK(board.reports("networkState=connecting"));
    board.has_dhcp = false;
    board.run(30);
    CHECK(board.reports("DHCP"));
    board.has_dhcp = true;
    board.run(1);
    CHECK(board.reports("networkState=up"));
}

TEST_CASE("driver calls that fail are reported and repeated") {
    FakeBoard board;
    board.failing_calls = 3;
    board.run(3);
    CHECK(board.reports("driver cannot be started"));
    board.run(20);
    CHECK(board.wifi.state() == LinkState::up);
    CHECK(board.opens == 4);
}

TEST_CASE("credentials that arrive while the driver starts are used") {
    FakeBoard board;
    board.during_start = [&board] { board.commands.answer("K32_CMD:WIFI:elsewhere:"); };
    board.run(10);
    CHECK(board.given.ssid == "elsewhere");
    CHECK(board.wifi.state() == LinkState::not_found);
}

TEST_CASE("the DHCP hostname is the node's name as one label") {
    FakeBoard board(node::Reset::power_on, {}, "sensor.in.the.living-room.north.wall");
    board.run(1);
    CHECK(board.hostname == "sensor-in-the-living-room-north");
}

TEST_CASE("Improv reports success and stores the credentials only after connecting") {
    FakeBoard board;
    board.run(10);
    board.improv("lab:2g", "other key");
    board.pass(500);
    CHECK(board.has_sent("\x01\x01\x03"));
    CHECK(!board.has_sent("\x01\x01\x04"));
    CHECK(board.kept["wifi_ssid"] == "home");
    board.run(15);
    CHECK(board.has_sent("\x01\x01\x04"));
    CHECK(board.kept["wifi_ssid"] == "lab:2g");
    CHECK(board.starts == 2);
    CHECK(!board.commands.is_restart_wanted());
}

TEST_CASE("Improv reports a failure within the client's 30 s and returns to the old network") {
    FakeBoard board;
    board.run(10);
    board.improv("lab:2g", "other key");
    SUBCASE("no such network") {
        board.access_points.erase("lab:2g");
    }
    SUBCASE("wrong password") {
        board.access_points["lab:2g"] = "something else";
    }
    SUBCASE("no address") {
        board.has_dhcp = false;
    }
    SUBCASE("flash full") {
        board.unwritable = "wifi_ssid";
    }
    SUBCASE("replaced on the console") {
        board.commands.answer("K32_CMD:WIFI:home:password");
    }
    board.run(28);
    CHECK(board.has_sent("\x02\x01\x03"));
    CHECK(!board.has_sent("\x01\x01\x04"));
    CHECK(board.kept["wifi_pass"] == "password");
    CHECK(board.given.ssid == "home");
}

TEST_CASE("Improv names the chip as ESP Web Tools does") {
    CHECK(node::improv::chip_family("esp32") == "ESP32");
    CHECK(node::improv::chip_family("esp32s3-octal") == "ESP32-S3");
}
