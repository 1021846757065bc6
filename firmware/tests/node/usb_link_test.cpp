// The board's end of the USB link, against a computer that the test plays.
#include "node/commands.hpp"
#include "node/settings.hpp"
#include "node/usb_link.hpp"

#include "kube32/async/tasks.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/net/stream.hpp"

#include "../testing.hpp"
#include "desk.hpp"
#include "examples_folder.hpp"

#include <fstream>
#include <sstream>

using namespace kube32;
using namespace kube32::tests;

namespace {

using LinkType = usb_link::Type;

std::string link_bytes_of_hex(const std::string &digits) {
    std::string bytes;
    for (size_t at = 0; at + 1 < digits.size(); at += 2) {
        bytes += char(std::stoi(digits.substr(at, 2), nullptr, 16));
    }
    return bytes;
}

std::string link_encoded(const net::LinkFrame &frame) {
    net::EncodedFrame buffer;
    return std::string(as_text(net::encode_frame(frame, buffer)));
}

class PlayedComputer final : public net::LinkPort {
  public:
    using LinkPort::LinkPort;

    bool write(Bytes data) override {
        for (const uint8_t byte : is_reading ? data : Bytes()) {
            if (decoder_.feed(byte) == net::FrameDecoder::Byte::frame && decoder_.frame().is_sequenced()) {
                const net::LinkFrame frame = decoder_.frame();
                ack_ = frame.sequence + 1;
                received[frame.stream] += frame.type == LinkType::data ? as_text(frame.payload) : "";
            }
        }
        return is_reading;
    }
    void send(LinkType type, uint16_t stream, std::string_view payload = {}) {
        const net::LinkFrame frame{type, 7, 0, sequence_, ack_, stream, as_bytes(payload)};
        sequence_ += frame.is_sequenced() ? 1 : 0;
        for (const char byte : link_encoded(frame)) {
            feed(uint8_t(byte));
        }
    }

    bool is_reading = true;
    std::map<uint16_t, std::string> received;

  private:
    net::FrameDecoder decoder_;
    uint8_t sequence_ = 0;
    uint8_t ack_ = 0;
};

struct LinkBench {
    LinkBench() {
        computer.send(LinkType::hello, 0, std::string(9, '\0'));
        REQUIRE(!listener.open("", 0x5050));
    }
    async::Task<std::unique_ptr<net::TcpStream>> call(uint16_t stream) {
        computer.send(LinkType::open, stream, "PP");
        net::Socket socket = co_await listener.accept();
        co_return std::make_unique<net::TcpStream>(loop, std::move(socket));
    }

    async::Loop loop;
    net::SerialLink link{loop, {}, [](uint64_t) {}};
    PlayedComputer computer{link};
    net::Listener listener{loop};
};

async::Task<void> write_to_link(net::Stream &stream, std::string text, std::optional<bool> &result) {
    result = co_await stream.write(as_bytes(text));
}

async::Task<void> stall_one_link_stream(LinkBench &bench) {
    const auto stalled = co_await bench.call(1);
    const auto other = co_await bench.call(3);
    for (size_t sent = 0; sent < usb_link::board_credit_bytes; sent += 256) {
        bench.computer.send(LinkType::data, 1, std::string(256, 'x'));
    }
    std::optional<bool> stalled_result;
    std::optional<bool> other_result;
    async::Tasks writers(bench.loop);
    writers.spawn(write_to_link(*stalled, std::string(20000, 'y'), stalled_result));
    while (bench.computer.received[1].size() < usb_link::computer_credit_bytes) {
        co_await bench.loop.sleep(1);
        bench.computer.send(LinkType::ack, 0);
    }
    writers.spawn(write_to_link(*other, "pong", other_result));
    bench.computer.send(LinkType::data, 3, "ping");
    std::array<uint8_t, 16> piece{};
    const int32_t got = co_await other->read(piece);
    CHECK(as_text(Bytes(piece).first(size_t(got))) == "ping");
    while (bench.computer.received[3].empty()) {
        co_await bench.loop.sleep(1);
    }
    CHECK(bench.computer.received[3] == "pong");
    CHECK(bench.computer.received[1].size() == usb_link::computer_credit_bytes);
    CHECK(!stalled_result.has_value());
}

async::Task<void> stop_reading_the_link(LinkBench &bench) {
    const auto stream = co_await bench.call(1);
    bench.computer.is_reading = false;
    std::optional<bool> result;
    async::Tasks writer(bench.loop);
    writer.spawn(write_to_link(*stream, std::string(4000, 'y'), result));
    for (int timers = 0; timers < 20; timers++) {
        co_await bench.loop.sleep(1);
    }
    CHECK(!result.has_value());
    bench.computer.send(LinkType::bye, 0);
    co_await bench.loop.sleep(2);
    CHECK(result == std::optional(false));
    const auto socket = co_await net::connect(bench.loop, "127.0.0.1", 6443);
    CHECK((!socket && socket.error().text().ends_with("kube32-build link start")));
}

} // namespace

TEST_CASE("the link's codec agrees with the vectors that the computer's is tested with") {
    std::ifstream file(std::string(examples_folder) + "../tests/contract/link_frames.txt");
    size_t vectors = 0;
    for (std::string row; std::getline(file, row);) {
        std::array<unsigned, 6> header{};
        std::string payload;
        std::string encoded;
        std::istringstream fields(row);
        for (unsigned &field : header) {
            fields >> field;
        }
        if (!(fields >> payload >> encoded)) {
            continue;
        }
        vectors++;
        payload = link_bytes_of_hex(payload);
        encoded = link_bytes_of_hex(encoded);
        CHECK(link_encoded({LinkType(header[0]), uint16_t(header[1]), uint8_t(header[2]), uint8_t(header[3]),
                            uint8_t(header[4]), uint16_t(header[5]), as_bytes(payload)}) == encoded);
        net::FrameDecoder decoder;
        size_t frames = 0;
        const std::string too_long = encoded.substr(0, 1) + std::string(2000, 'x') + encoded.substr(1);
        for (const char byte : too_long + encoded.substr(0, 3) + encoded.substr(4) + encoded) {
            frames += decoder.feed(uint8_t(byte)) == net::FrameDecoder::Byte::frame ? 1 : 0;
        }
        CHECK(frames == 1);
        CHECK(link_encoded(decoder.frame()) == encoded);
    }
    CHECK(vectors == 6);
}

TEST_CASE("no part of a frame becomes a command, on the link or after a restart without it") {
    const std::string wifi = improv_packet(std::string_view("\x03\x05\x01\x03\x01w\x00", 7));
    const std::string payload = "\nK32_CMD:NAME:stolen\r\n" + wifi + "\nK32_CMD:REBOOT\n";
    const std::string frame = link_encoded({.type = LinkType::data, .payload = as_bytes(payload)});
    LinkBench bench;
    Desk desk;
    node::Commands commands(desk);
    for (size_t at = 0; at < frame.size(); at++) {
        node::ConsoleLines linked(commands, &bench.computer);
        linked.feed(frame.substr(0, at) + "\n");
        // The end of a command was lost together with the start of the frame.
        CHECK(linked.feed("K32_CMD:TOKEN:a" + frame.substr(at) + "\n").empty());
        CHECK(linked.feed("K32_CMD:POOL\n") == "K32_OK:POOL\r\n");
        node::ConsoleLines(commands).feed(frame.substr(at) + "\n" + frame.substr(0, at) + "\n");
    }
    CHECK(desk.kept.empty());
    CHECK(!commands.is_restart_wanted());
    node::ConsoleLines(commands).feed(payload);
    CHECK(desk.kept["name"] == "stolen");
    CHECK(desk.kept["wifi_ssid"] == "w");
}

TEST_CASE("a stalled stream of the link delays no other") {
    LinkBench bench;
    bench.loop.run(stall_one_link_stream(bench));
}

TEST_CASE("timers run while the computer does not read, and the end of its session fails connections") {
    LinkBench bench;
    bench.loop.run(stop_reading_the_link(bench));
}

TEST_CASE("the link's setting is checked, and a Wi-Fi network replaces it") {
    Desk desk;
    for (const char *wrong :
         {"wifi", "usb:", "usbx", "usb:1:2", "usb:1:2:2", "usb:0:2:3", "usb:1:2:65536", "usb:1:2:3:4"}) {
        CHECK_MESSAGE(node::keep_setting(desk, "LINK", wrong), wrong);
    }
    CHECK(!node::keep_setting(desk, "LINK", "usb"));
    CHECK(!node::keep_setting(desk, "LINK", "usb:1:2:3"));
    CHECK(!node::keep_setting(desk, "WIFI", ""));
    CHECK(desk.kept["link"] == "usb:1:2:3");
    CHECK(!node::keep_setting(desk, "WIFI", "home:password"));
    CHECK(desk.kept["link"].empty());
}
