// The board's end of the USB link: a session with one computer, in which lost frames are repeated in order.
// While a SerialLink exists, it carries all of the node's connections. Nothing here waits for the computer.
#pragma once

#include "kube32/async/loop.hpp"
#include "kube32/async/virtual_sockets.hpp"
#include "kube32/net/link_sockets.hpp"

#include <functional>

namespace kube32::net {

class SerialLink;

// A console port on which a computer can begin a session. It must not outlive the link.
class LinkPort : public async::Waiter {
  public:
    explicit LinkPort(SerialLink &link);
    ~LinkPort() override;
    // Passes frames to the link.
    FrameDecoder::Byte feed(uint8_t byte);

    // Takes all of `data` or nothing, without blocking.
    virtual bool write(Bytes data) = 0;
    virtual bool has_baud_rate() const { return false; }
    // What has been written is still sent at the old rate.
    virtual void set_baud_rate(uint32_t /*baud*/) {}

  private:
    SerialLink &link_;
    FrameDecoder decoder_;
};

// They are the same at both ends, so that the addresses which the node advertises are true.
struct LinkPortNumbers {
    uint16_t kubelet = usb_link::default_kubelet_port;
    uint16_t api = usb_link::default_api_port;
    uint16_t ingress = usb_link::default_ingress_port;
};

class SerialLink final : async::VirtualSockets {
  public:
    SerialLink(async::Loop &loop, LinkPortNumbers numbers, std::function<void(uint64_t)> set_clock);
    ~SerialLink();
    SerialLink(const SerialLink &) = delete;
    SerialLink &operator=(const SerialLink &) = delete;

    // nullptr on a node that uses its network.
    static SerialLink *current();

    const LinkPortNumbers &numbers() const { return numbers_; }
    LinkSockets &sockets() { return sockets_; }
    bool is_up() const { return port_ != nullptr; }
    // Since the boot.
    uint32_t sessions() const { return sessions_; }
    uint32_t repeats() const { return repeats_; }
    // Before a restart: sends what is queued, and tells the computer.
    void close();

  private:
    friend class LinkPort;
    uint32_t service(uint64_t now_ms) override;
    bool is_ready(int socket, bool to_write) override;

    void receive(const LinkFrame &frame, LinkPort &port);
    void greet(const LinkFrame &hello, LinkPort &port);
    void end_session();
    uint32_t send_beacon(uint64_t now_ms);
    bool send_owed(uint64_t now_ms);
    bool transmit(LinkFrame frame);
    bool transmit(usb_link::Type type, uint16_t stream = 0, Bytes payload = {});

    async::Loop &loop_;
    const LinkPortNumbers numbers_;
    const std::function<void(uint64_t)> set_clock_;
    Mutex mutex_;
    LinkQueue queue_;
    LinkSockets sockets_{queue_, mutex_};
    EncodedFrame encoded_{};
    async::Waiters ports_;
    uint64_t sent_ms_ = 0;
    uint32_t sessions_ = 0;
    uint32_t repeats_ = 0;

    // Of the session.
    LinkPort *port_ = nullptr;
    uint64_t heard_ms_ = 0;
    uint16_t session_ = 0;
    uint8_t round_ = 0;
    uint8_t expected_ = 0;
    std::optional<uint8_t> gap_round_; // the computer's, in which a frame was missing
    bool owes_ack_ = false;
};

} // namespace kube32::net
