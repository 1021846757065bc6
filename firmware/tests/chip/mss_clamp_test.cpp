// The segment size in the SYNs that a board without PSRAM receives.
#include "platform/esp32s3/mss_clamp.hpp"

#include <doctest/doctest.h>

#include <vector>

using namespace kube32;

namespace {

using Frame = std::vector<uint8_t>;

constexpr size_t tcp_start = 34;
constexpr uint8_t syn = 0x02;
constexpr uint8_t ack = 0x10;

// The checksum is computed whole, without the addresses, which do not change.
Frame frame_with(uint8_t flags, const Frame &options, uint8_t protocol = 6) {
    Frame frame(tcp_start + 20);
    frame[12] = 0x08;
    frame[14] = 0x45;
    frame[23] = protocol;
    frame[tcp_start] = 0xC4;
    frame[tcp_start + 12] = uint8_t((5 + options.size() / 4) << 4);
    frame[tcp_start + 13] = flags;
    frame.insert(frame.end(), options.begin(), options.end());
    uint32_t sum = 0;
    for (size_t at = tcp_start; at < frame.size(); at += 2) {
        sum += uint32_t(frame[at] << 8 | frame[at + 1]);
        sum = (sum & 0xFFFF) + (sum >> 16);
    }
    frame[tcp_start + 16] = uint8_t(~sum >> 8);
    frame[tcp_start + 17] = uint8_t(~sum);
    return frame;
}

Frame clamped(Frame frame) {
    board::clamp_mss(frame, 0x0218);
    return frame;
}

} // namespace

TEST_CASE("a larger MSS in a SYN is lowered, at any offset, and the checksum stays right") {
    for (const uint8_t flags : {syn, uint8_t(syn | ack)}) {
        CHECK(clamped(frame_with(flags, {2, 4, 0x05, 0xA0})) == frame_with(flags, {2, 4, 0x02, 0x18}));
        CHECK(clamped(frame_with(flags, {3, 3, 7, 2, 4, 0xFF, 0xD7, 0})) ==
              frame_with(flags, {3, 3, 7, 2, 4, 0x02, 0x18, 0}));
        CHECK(clamped(frame_with(flags, {1, 1, 4, 2, 2, 4, 0x05, 0xB4})) ==
              frame_with(flags, {1, 1, 4, 2, 2, 4, 0x02, 0x18}));
    }
}

TEST_CASE("other frames are left alone, also malformed ones") {
    const Frame large{2, 4, 0x05, 0xA0};
    for (const Frame &frame :
         {frame_with(syn, {2, 4, 0x01, 0x00}), frame_with(ack, large), frame_with(syn, large, 17),
          frame_with(syn, {0, 0, 0, 0, 2, 4, 0x05, 0xA0}), frame_with(syn, {9, 0, 9, 0, 9, 200, 9, 9})}) {
        CHECK(clamped(frame) == frame);
    }
    Frame cut = frame_with(syn, large);
    while (!cut.empty()) {
        cut.pop_back();
        CHECK(clamped(cut) == cut);
    }
}
