// What a board does by itself: its console, its settings, its link, its starts.
#include "node/clock.hpp"
#include "node/commands.hpp"
#include "node/link.hpp"
#include "node/safe_boot.hpp"
#include "node/settings.hpp"

#include "kube32/formats/times.hpp"
#include "kube32/generated/limits.hpp"

#include "../testing.hpp"
#include "desk.hpp"

#include <chrono>

using namespace kube32;
using namespace kube32::tests;

namespace {

std::string said(Desk &desk, std::string_view line) {
    node::Commands commands(desk);
    commands.note_name("board-7");
    commands.note_state("waits");
    return commands.answer(line);
}

} // namespace

TEST_CASE("a board is told its settings on the console, and does not repeat them") {
    Desk desk;
    CHECK(said(desk, "K32_CMD:WIFI:Home net:pass:word") == "K32_OK:WIFI");
    CHECK(desk.kept["wifi_ssid"] == "Home net");
    CHECK(desk.kept["wifi_pass"] == "pass:word");
    CHECK(said(desk, "K32_CMD:NAME:board-7") == "K32_OK:NAME");
    CHECK(said(desk, "K32_CMD:API:https://10.0.0.2:6443") == "K32_OK:API");
    CHECK(said(desk, "K32_CMD:TOKEN:abc.def") == "K32_OK:TOKEN");
    CHECK(said(desk, "K32_CMD:ADDRESS:127.0.0.1:7001") == "K32_OK:ADDRESS");
    node::Options options;
    REQUIRE(!node::read_settings(desk, options));
    CHECK(options.name == "board-7");
    CHECK(options.place.host == "10.0.0.2");
    CHECK(options.fingerprint == "abc");
    CHECK(options.secret == "def");
    CHECK(options.node_ip == "127.0.0.1");
    CHECK(options.port == 7001);
    CHECK(said(desk, "K32_CMD:WIFI:") == "K32_OK:WIFI"); // forgotten
    CHECK(desk.kept["wifi_pass"] == "");
}

TEST_CASE("a password may have blanks, at its end too") {
    Desk desk;
    CHECK(said(desk, " K32_CMD:WIFI:home: pass word ") == "K32_OK:WIFI");
    CHECK(desk.kept["wifi_pass"] == " pass word ");
}

TEST_CASE("a web page tells the board its network by Improv, among the console's lines") {
    Desk desk;
    node::Commands commands(desk);
    commands.note_name("board-7");
    node::ConsoleLines lines(commands);
    const auto packet = improv_packet;
    const std::string ready = packet({"\x01\x01\x02", 3}) + "\n";
    const std::string provisioned = packet({"\x01\x01\x04", 3}) + "\n";
    CHECK(lines.feed("\n" + packet({"\x03\x02\x02\x00", 4}) + "\n") == ready);
    CHECK(lines.feed(packet({"\x03\x02\x03\x00", 4})).find("kube32") != std::string::npos);
    // A name of ten characters: its length is the byte that ends lines.
    const std::string given = packet({"\x03\x16\x01\x14\x0ahome sweet\x08password", 24});
    std::string answers = lines.feed(given.substr(0, 12));
    CHECK(answers.empty());
    answers = lines.feed(given.substr(12));
    CHECK(answers.find(provisioned) != std::string::npos);
    CHECK(desk.kept["wifi_ssid"] == "home sweet");
    CHECK(desk.kept["wifi_pass"] == "password");
    CHECK(commands.is_restart_wanted());
    CHECK(lines.feed("\nK32_CMD:REBOOT\n") == "K32_OK:REBOOT\r\n");
    for (const std::string &wrong : {given.substr(0, given.size() - 1) + "?", packet({"\x03\x02\x01\x00", 4}),
                                     packet({"\x03\x02\x09\x00", 4}), packet({"\x03\x00", 2})}) {
        CHECK(lines.feed(wrong).substr(7, 2) == "\x02\x01"); // an error
    }
}

TEST_CASE("every valid SSID and key is stored") {
    Desk desk;
    CHECK(said(desk, "K32_CMD:WIFI:home:" + std::string(64, 'F')) == "K32_OK:WIFI");
    CHECK(desk.kept["wifi_pass"] == std::string(64, 'F'));
    CHECK(said(desk, "K32_CMD:WIFIHEX:" + std::string(64, 'e') + ":" + std::string(128, '3')) ==
          "K32_OK:WIFIHEX");
    CHECK(said(desk, "K32_CMD:WIFIHEX:613a0AfF:") == "K32_OK:WIFIHEX");
    for (const std::string &wrong : std::initializer_list<std::string>{
             "WIFI:home:" + std::string(64, 'g'), "WIFI:home:" + std::string(66, 'a'),
             "WIFIHEX:6:", "WIFIHEX:6x:", "WIFIHEX:610062:", "WIFIHEX:61:zz"}) {
        CHECK(said(desk, "K32_CMD:" + wrong).starts_with("K32_ERR:"));
    }
    desk.unwritable = "wifi_ssid";
    CHECK(said(desk, "K32_CMD:WIFI:other:password").starts_with("K32_ERR:"));
    CHECK(desk.kept["wifi_ssid"] == "a:\n\xff");
    CHECK(desk.kept["wifi_pass"] == "");
}

TEST_CASE("wrong settings are refused, and nothing changes") {
    Desk desk;
    for (const char *line :
         {"K32_CMD:NAME:Board", "K32_CMD:NAME:-a", "K32_CMD:WIFI:home:short", "K32_CMD:WIFI::password",
          "K32_CMD:API:https://:1", "K32_CMD:API:host:99999", "K32_CMD:ROLE:control-plane",
          "K32_CMD:ADDRESS:host:1", "K32_CMD:ADDRESS:1.2.3.4:x", "K32_CMD:TOKEN:two words"}) {
        const std::string answer = said(desk, line);
        CHECK_MESSAGE(answer.substr(0, 8) == "K32_ERR:", line);
    }
    CHECK(desk.kept.empty());
}

TEST_CASE("a new board says who it is and what it waits for") {
    Desk desk;
    const std::string status = said(desk, "K32_CMD:STATUS");
    CHECK(status.substr(0, 25) == "K32_STATUS:node=board-7\r\n");
    CHECK(status.find("K32_STATUS:state=waits\r\nK32_STATUS:reason=waiting\r\nK32_STATUS:settings=checked\r\n"
                      "K32_STATUS:mac=0a0b0c\r\nK32_OK:STATUS") != status.npos);
    node::Options options;
    const Error missing = node::read_settings(desk, options);
    CHECK(missing.text().find("K32_CMD:API:") != std::string_view::npos);
    desk.kept["role"] = "control-plane"; // by the public Kube32
    CHECK(node::read_settings(desk, options).text().find("does not support") != std::string_view::npos);
}

TEST_CASE("a silent link is joined again, then its driver restarts, then the board") {
    using Cure = node::Link::Cure;
    node::Link link;
    constexpr uint64_t silence = limits::board_silence_ms;
    CHECK(link.look(1000, 1000) == Cure::none);
    CHECK(link.look(1000 + silence - 1, 1000) == Cure::none);
    CHECK(link.look(1000 + silence, 1000) == Cure::rejoin);
    for (uint64_t i = 2; i < 2 + limits::board_driver_restarts; i++) {
        CHECK(link.look(1000 + i * silence - 1, 1000) == Cure::none);
        CHECK(link.look(1000 + i * silence, 1000) == Cure::restart_driver);
    }
    CHECK(link.look(1000 + 7 * silence, 1000) == Cure::restart_board);
    const uint64_t answer = 2000 + 7 * silence;
    CHECK(link.look(answer, answer) == Cure::none); // it has answered: all begins anew
    CHECK(link.look(answer + silence, answer) == Cure::rejoin);
}

TEST_CASE("after three crashes in a row a board starts once without pods") {
    alignas(node::SafeBoot) uint8_t memory[sizeof(node::SafeBoot)];
    std::fill(std::begin(memory), std::end(memory), uint8_t(0xA5)); // as it is after a power cut
    auto &boot = *reinterpret_cast<node::SafeBoot *>(memory);
    CHECK(!boot.begin(false));
    CHECK(!boot.begin(true));
    CHECK(!boot.begin(true));
    CHECK(boot.begin(true));
    CHECK(!boot.begin(true));
    CHECK(!boot.begin(true));
    boot.settle(); // it ran for a while
    CHECK(!boot.begin(true));
    CHECK(!boot.begin(true));
    CHECK(boot.begin(true));
}

TEST_CASE("a board without a clock reads the time from an answer's head") {
    CHECK(node::read_date("Sun, 20 Dec 2026 09:10:13 GMT") == 1797757813);
    CHECK(node::read_date("Tue, 29 Feb 2028 23:59:59 GMT") == 1835481599);
    for (const char *wrong : {"", "Sun, 20 Dec 2026 09:10:13 CET", "Sun, 31 Feb 2026 09:10:13 GMT",
                              "Sun, 20 ecJ 2026 09:10:13 GMT", "Sun, 20 Dec 2026 09:1x:13 GMT",
                              "Thu, 01 Jan 1970 00:00:00 GMT"}) {
        CHECK_MESSAGE(node::read_date(wrong) == 0, wrong);
    }
}

TEST_CASE("days since 1970 agree with the standard library's calendar") {
    for (const int year : {-1, 0, 1, 4, 100, 400, 1900, 1969, 1970, 2000, 2027, 2028, 2100, 9999, 10000}) {
        for (int month = -1; month <= 13; month++) {
            for (int day = -1; day <= 32; day++) {
                const auto date = std::chrono::year(year) / month / day;
                std::optional<int32_t> expected;
                if (date.ok() && year >= 1 && year <= 9999) {
                    expected = int32_t(std::chrono::sys_days(date).time_since_epoch().count());
                }
                REQUIRE(unix_days(year, month, day) == expected);
            }
        }
    }
}
