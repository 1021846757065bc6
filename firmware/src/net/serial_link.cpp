// A serial line keeps the order of bytes. So any later frame shows that one was lost, and no frame is
// repeated on a timer: a busy receiver is never sent more than its ring holds.
#include "kube32/net/serial_link.hpp"

#include <algorithm>

namespace kube32::net {

namespace {

constexpr size_t hello_baud_at = 1;
constexpr size_t hello_time_at = 5;
constexpr size_t hello_bytes = 9;
constexpr uint32_t full_port_retry_ms = 2;

SerialLink *current_link = nullptr;

} // namespace

LinkPort::LinkPort(SerialLink &link) : link_(link) {
    link.ports_.add(*this);
}

LinkPort::~LinkPort() {
    if (link_.port_ == this) {
        link_.port_ = nullptr;
        link_.end_session();
    }
}

FrameDecoder::Byte LinkPort::feed(uint8_t byte) {
    const FrameDecoder::Byte kind = decoder_.feed(byte);
    if (kind == FrameDecoder::Byte::frame) {
        link_.receive(decoder_.frame(), *this);
    }
    return kind;
}

SerialLink::SerialLink(async::Loop &loop, LinkPortNumbers numbers, std::function<void(uint64_t)> set_clock)
    : loop_(loop), numbers_(numbers), set_clock_(std::move(set_clock)) {
    current_link = this;
    async::use_virtual_sockets(this);
}

SerialLink::~SerialLink() {
    current_link = nullptr;
    async::use_virtual_sockets(nullptr);
}

SerialLink *SerialLink::current() {
    return current_link;
}

void SerialLink::close() {
    const Guard guard(mutex_);
    if (is_up()) {
        service(loop_.now_ms());
    }
    if (is_up()) {
        transmit(usb_link::Type::bye);
        end_session();
    }
}

void SerialLink::end_session() {
    const Guard guard(mutex_);
    if (LinkPort *port = std::exchange(port_, nullptr)) {
        port->set_baud_rate(usb_link::console_baud);
    }
    sockets_.break_all();
    queue_.clear();
    sent_ms_ = 0;
}

// The computer repeats its greeting until it is answered.
void SerialLink::greet(const LinkFrame &hello, LinkPort &port) {
    if (hello.payload.size() < hello_bytes) {
        return;
    }
    if (port_ != &port || session_ != hello.session) {
        if (port_ == &port) {
            port_ = nullptr; // the answer goes out at the present rate
        }
        end_session();
        port_ = &port;
        session_ = hello.session;
        round_ = expected_ = 0;
        gap_round_.reset();
        sessions_++;
    }
    heard_ms_ = loop_.now_ms();
    const uint32_t wanted = load_le<uint32_t>(&hello.payload[hello_baud_at]);
    const uint32_t baud = std::clamp(wanted, usb_link::console_baud, usb_link::fastest_baud);
    std::array<uint8_t, hello_time_at> welcome{usb_link::version};
    store_le<uint32_t>(&welcome[hello_baud_at], port.has_baud_rate() ? baud : 0);
    if (transmit(usb_link::Type::welcome, 0, welcome)) {
        port.set_baud_rate(baud);
    }
    set_clock_(load_le<uint32_t>(&hello.payload[hello_time_at]));
}

void SerialLink::receive(const LinkFrame &frame, LinkPort &port) {
    using usb_link::Type;
    const Guard guard(mutex_);
    if (frame.type == Type::hello) {
        greet(frame, port);
        return;
    }
    if (port_ != &port || frame.session != session_) {
        return;
    }
    if (frame.type == Type::bye) {
        end_session();
        return;
    }
    heard_ms_ = loop_.now_ms();
    queue_.acknowledge(frame.ack);
    if (frame.type == Type::again && frame.stream == round_) {
        round_++;
        repeats_++;
        queue_.rewind();
    }
    if (frame.sequence != expected_) {
        gap_round_ = frame.round;
    } else if (!frame.is_sequenced()) {
        owes_ack_ |= frame.type == Type::poll;
    } else if (sockets_.handle(frame)) {
        expected_++;
        owes_ack_ = true;
        if (frame.type == Type::time && frame.payload.size() >= sizeof(uint32_t)) {
            set_clock_(load_le<uint32_t>(frame.payload.data()));
        }
    }
}

bool SerialLink::transmit(LinkFrame frame) {
    frame.session = session_;
    frame.round = round_;
    frame.sequence = queue_.next_sequence();
    frame.ack = expected_;
    if (!port_->write(encode_frame(frame, encoded_))) {
        return false;
    }
    sent_ms_ = loop_.now_ms();
    owes_ack_ = false;
    return true;
}

bool SerialLink::transmit(usb_link::Type type, uint16_t stream, Bytes payload) {
    return transmit({.type = type, .stream = stream, .payload = payload});
}

// False if the port is full.
bool SerialLink::send_owed(uint64_t now_ms) {
    using usb_link::Type;
    if (gap_round_ && !transmit(Type::again, *gap_round_)) {
        return false;
    }
    gap_round_.reset();
    while (const std::optional<LinkFrame> frame = queue_.next()) {
        if (!transmit(*frame)) {
            return false;
        }
        queue_.advance();
    }
    if (!queue_.is_empty() && now_ms >= sent_ms_ + usb_link::poll_ms) {
        return transmit(Type::poll);
    }
    return !(owes_ack_ || now_ms >= sent_ms_ + usb_link::keepalive_ms) || transmit(Type::ack);
}

// It is text, so that a person at a terminal can read it. The computer sends no frame before it has seen it.
uint32_t SerialLink::send_beacon(uint64_t now_ms) {
    if (sent_ms_ == 0 || now_ms >= sent_ms_ + usb_link::beacon_ms) {
        const std::string line = std::string(usb_link::beacon) + "\r\n";
        ports_.each([&line](async::Waiter &port) { static_cast<LinkPort &>(port).write(as_bytes(line)); });
        sent_ms_ = now_ms;
    }
    return uint32_t(sent_ms_ + usb_link::beacon_ms - now_ms);
}

uint32_t SerialLink::service(uint64_t now_ms) {
    const Guard guard(mutex_);
    if (is_up() && now_ms >= heard_ms_ + usb_link::silence_ms) {
        end_session();
    }
    sockets_.queue_notices();
    if (!is_up()) {
        sockets_.break_all(); // the next session begins with an empty queue, and the list of ports
        queue_.clear();
        return send_beacon(now_ms);
    }
    if (!send_owed(now_ms)) { // if it stays full, the computer has stopped reading
        return now_ms < sent_ms_ + usb_link::keepalive_ms ? full_port_retry_ms : usb_link::poll_ms;
    }
    const uint32_t interval_ms = queue_.is_empty() ? usb_link::keepalive_ms : usb_link::poll_ms;
    return uint32_t(sent_ms_ + interval_ms - now_ms);
}

bool SerialLink::is_ready(int socket, bool to_write) {
    const Guard guard(mutex_);
    return sockets_.is_ready(socket, to_write);
}

} // namespace kube32::net
