// The frames that the computer has not acknowledged, in order. All streams share this one send buffer.
#pragma once

#include "kube32/net/link_frames.hpp"

#include <optional>

namespace kube32::net {

class LinkQueue {
  public:
    bool is_empty() const { return count_ == 0; }
    // Whether `push` accepts a payload of this size.
    bool has_space(size_t payload_bytes) const;
    // False if there is no space.
    bool push(usb_link::Type type, uint16_t stream, Bytes payload = {});

    // The frame to transmit next, without the fields of the session.
    std::optional<LinkFrame> next() const;
    uint8_t next_sequence() const { return uint8_t(first_sequence_ + sent_); }
    // `next` has been transmitted.
    void advance() { sent_++; }
    // Removes the frames before this sequence number.
    void acknowledge(uint8_t sequence);
    // Every frame is transmitted again.
    void rewind() { sent_ = 0; }
    void clear() { used_ = count_ = sent_ = first_sequence_ = 0; }

  private:
    size_t offset_of(size_t index) const;

    std::array<uint8_t, 2048> records_{}; // each: u16 payload size, u16 stream, u8 type, payload
    size_t used_ = 0;                     // bytes
    size_t count_ = 0;
    size_t sent_ = 0;
    uint8_t first_sequence_ = 0;
};

} // namespace kube32::net
