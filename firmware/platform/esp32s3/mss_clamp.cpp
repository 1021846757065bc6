#include "mss_clamp.hpp"

#include <algorithm>

namespace kube32::board {

namespace {

constexpr size_t ethernet_header_bytes = 14;
constexpr size_t least_header_bytes = 20; // of IPv4, and of TCP

uint16_t word_at(Bytes bytes, size_t offset) {
    return uint16_t(bytes[offset] << 8 | bytes[offset + 1]);
}

void put_word_at(MutableBytes bytes, size_t offset, uint16_t value) {
    bytes[offset] = uint8_t(value >> 8);
    bytes[offset + 1] = uint8_t(value);
}

// The TCP header with its options; empty unless the frame is a SYN.
MutableBytes syn_header_of(MutableBytes frame) {
    if (frame.size() < ethernet_header_bytes + 2 * least_header_bytes) {
        return {};
    }
    const MutableBytes packet = frame.subspan(ethernet_header_bytes);
    const size_t ip_header_bytes = 4 * size_t(packet[0] & 0x0F);
    const bool is_tcp = word_at(frame, 12) == 0x0800 && packet[9] == 6;
    const bool is_later_fragment = (word_at(packet, 6) & 0x1FFF) != 0;
    if (!is_tcp || is_later_fragment || packet.size() < ip_header_bytes + least_header_bytes) {
        return {};
    }
    const MutableBytes segment = packet.subspan(ip_header_bytes);
    const bool is_syn = (segment[13] & 0x02) != 0;
    const size_t header_bytes = std::min(segment.size(), 4 * size_t(segment[12] >> 4));
    return is_syn ? segment.first(header_bytes) : MutableBytes();
}

// As in RFC 1624. At an odd offset, the value lies across two words of the sum.
void replace_word(MutableBytes header, size_t offset, uint16_t value) {
    constexpr size_t checksum_offset = 16;
    const uint32_t change = uint32_t(uint16_t(~word_at(header, offset))) + value;
    uint32_t sum = uint16_t(~word_at(header, checksum_offset)) + (offset % 2 == 0 ? change : change << 8);
    while (sum > UINT16_MAX) {
        sum = (sum & UINT16_MAX) + (sum >> 16);
    }
    put_word_at(header, checksum_offset, uint16_t(~sum));
    put_word_at(header, offset, value);
}

} // namespace

void clamp_mss(MutableBytes frame, uint16_t most_bytes) {
    constexpr uint8_t end_kind = 0;
    constexpr uint8_t padding_kind = 1;
    constexpr uint8_t mss_kind = 2;
    constexpr size_t mss_option_bytes = 4;
    const MutableBytes header = syn_header_of(frame);
    size_t at = least_header_bytes;
    while (at + mss_option_bytes <= header.size() && header[at] != end_kind) {
        const bool is_mss = header[at] == mss_kind && header[at + 1] == mss_option_bytes;
        if (is_mss && word_at(header, at + 2) > most_bytes) {
            replace_word(header, at + 2, most_bytes);
        }
        at += header[at] == padding_kind ? 1 : std::max<size_t>(header[at + 1], 1);
    }
}

} // namespace kube32::board
