// Escaping and checksums.
#include "kube32/net/link_frames.hpp"

#include "kube32/formats/crc32.hpp"

#include <algorithm>
#include <utility>

namespace kube32::net {

namespace {

constexpr std::array<bool, 256> needs_escape = [] {
    std::array<bool, 256> table{};
    for (const uint8_t byte : usb_link::escaped) {
        table[byte] = true;
    }
    return table;
}();

uint8_t *append_escaped(uint8_t *end, Bytes bytes) {
    for (uint8_t byte : bytes) {
        if (needs_escape[byte]) {
            *end++ = usb_link::escape_mark;
            byte ^= usb_link::mask_mark;
        }
        *end++ = byte;
    }
    return end;
}

} // namespace

Bytes encode_frame(const LinkFrame &frame, EncodedFrame &into) {
    std::array<uint8_t, usb_link::header_bytes> header{};
    header[usb_link::type_at] = uint8_t(frame.type);
    store_le<uint16_t>(&header[usb_link::session_at], frame.session);
    header[usb_link::round_at] = frame.round;
    header[usb_link::sequence_at] = frame.sequence;
    header[usb_link::ack_at] = frame.ack;
    store_le<uint16_t>(&header[usb_link::stream_at], frame.stream);
    std::array<uint8_t, link_crc_bytes> crc{};
    store_le<uint32_t>(crc.data(), crc32(frame.payload, crc32(header)));

    uint8_t *end = into.data();
    *end++ = usb_link::start_mark;
    for (const Bytes part : {Bytes(header), frame.payload, Bytes(crc)}) {
        end = append_escaped(end, part);
    }
    *end++ = usb_link::end_mark;
    return {into.data(), end};
}

FrameDecoder::Byte FrameDecoder::feed(uint8_t byte) {
    if (byte == usb_link::start_mark) {
        is_in_frame_ = true;
        is_escaped_ = false;
        size_ = 0;
        return Byte::consumed;
    }
    if (byte == usb_link::end_mark) {
        if (!std::exchange(is_in_frame_, false)) {
            return Byte::tail;
        }
        return is_intact() ? Byte::frame : Byte::consumed;
    }
    if (byte == '\r' || byte == '\n') { // a frame whose end was lost must not hide the next command
        is_in_frame_ = false;
    }
    if (!is_in_frame_) {
        return Byte::text;
    }
    if (std::exchange(is_escaped_, false)) {
        byte ^= usb_link::mask_mark;
    } else if (byte == usb_link::escape_mark) {
        is_escaped_ = true;
        return Byte::consumed;
    }
    if (size_ < body_.size()) {
        body_[size_] = byte;
    }
    size_ = std::min(size_, body_.size()) + 1;
    return Byte::consumed;
}

bool FrameDecoder::is_intact() const {
    if (size_ < usb_link::header_bytes + link_crc_bytes || size_ > body_.size()) {
        return false;
    }
    const size_t crc_at = size_ - link_crc_bytes;
    return crc32(Bytes(body_).first(crc_at)) == load_le<uint32_t>(&body_[crc_at]);
}

LinkFrame FrameDecoder::frame() const {
    return {usb_link::Type(body_[usb_link::type_at]),
            load_le<uint16_t>(&body_[usb_link::session_at]),
            body_[usb_link::round_at],
            body_[usb_link::sequence_at],
            body_[usb_link::ack_at],
            load_le<uint16_t>(&body_[usb_link::stream_at]),
            Bytes(body_).first(size_ - link_crc_bytes).subspan(usb_link::header_bytes)};
}

} // namespace kube32::net
