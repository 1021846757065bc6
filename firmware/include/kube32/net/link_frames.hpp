// The frames of the USB link, and how they are told from console text. contract/link.yaml has the format.
#pragma once

#include "kube32/base/bytes.hpp"
#include "kube32/generated/link.hpp"

#include <array>

namespace kube32::net {

struct LinkFrame {
    usb_link::Type type{};
    uint16_t session = 0;
    uint8_t round = 0;
    uint8_t sequence = 0;
    uint8_t ack = 0;
    uint16_t stream = 0;
    Bytes payload;

    bool is_sequenced() const { return type >= usb_link::Type::open; }
};

inline constexpr size_t link_crc_bytes = 4;
inline constexpr size_t link_body_bytes = usb_link::header_bytes + usb_link::payload_bytes + link_crc_bytes;
using EncodedFrame = std::array<uint8_t, 2 * link_body_bytes + 2>;

// Returns the part of `into` that holds the frame.
Bytes encode_frame(const LinkFrame &frame, EncodedFrame &into);

class FrameDecoder {
  public:
    enum class Byte : uint8_t {
        text,     // it belongs to the console
        consumed, // it belongs to a frame that is incomplete or damaged
        frame,    // it completes `frame()`
        tail,     // it ends a frame whose start was lost, so the text of this line must be discarded
    };

    Byte feed(uint8_t byte);
    // Valid until the next byte.
    LinkFrame frame() const;

  private:
    bool is_intact() const;

    std::array<uint8_t, link_body_bytes> body_{};
    size_t size_ = 0; // exceeds the array's if the frame is too long
    bool is_in_frame_ = false;
    bool is_escaped_ = false;
};

} // namespace kube32::net
