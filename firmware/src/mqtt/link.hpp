// The connection to the broker, and what `kube32-cli mqtt status` shows of it. As in mqtt/link.py.
//
// Publishing only appends to a buffer, so a broker that stops reading blocks nothing but the task that
// writes.
#pragma once

#include "settings.hpp"

#include "kube32/async/signal.hpp"
#include "kube32/mqtt/packets.hpp"
#include "kube32/net/tls.hpp"

namespace kube32::mqtt {

class Listener {
  public:
    virtual void connected() = 0;
    // Also after an attempt that has failed.
    virtual void disconnected() = 0;
    virtual void received(std::string_view topic, std::string_view payload, bool is_retained) = 0;
    // The buffer is empty: publish what is due next.
    virtual void writable() = 0;

  protected:
    ~Listener() = default;
};

class Link {
  public:
    Link(async::Loop &loop, Listener &listener)
        : loop_(loop), listener_(listener), wake_(loop), ended_(loop) {}

    // Connects, and reconnects with back-off, until it is cancelled.
    async::Task<void> run(std::string client_id);
    // Sends what is buffered, and DISCONNECT. Cancel run() afterwards.
    async::Task<void> finish();
    // Forgets the status of the previous settings. run() must not be running.
    void reset();

    bool is_connected() const { return is_connected_; }
    uint64_t connected_ms() const { return connected_ms_; }
    bool has_unsent() const { return !outbox_.empty(); }
    // Makes it call Listener::writable() soon.
    void wake() { wake_.set(); }
    // False if the message is dropped. Retained messages, which are ours, get more of the buffer than pods.
    bool publish(std::string_view topic, std::string_view payload, bool is_retained);
    // Subscribes to exactly these filters, merged where they overlap, because a broker may send a message
    // once for each match (3.3.5). For those in `replay`, the broker sends its retained messages again
    // (3.8.4).
    void subscribe(const Value &filters, const Value &replay);

    // Records why the connection failed, or why a message was dropped.
    void fail(const char *reason, Arg message);
    void warn(const char *reason, Arg message);
    Value status() const;

    Settings settings;

  private:
    class Open;
    async::Task<void> connect(Open &open);
    async::Task<void> serve(Open &open, std::string_view client_id);
    async::Task<void> read(net::Stream &stream);
    async::Task<void> write(net::Stream &stream);
    async::Task<void> ping();
    void take(const Packet &packet);
    void take_connack(uint8_t code);
    // Only the first cause of a connection's end counts.
    void end(const char *reason, Arg message);
    uint16_t next_id();
    Value problem(const char *reason, Arg message) const;

    async::Loop &loop_;
    Listener &listener_;
    async::Signal wake_, ended_;
    std::string outbox_;
    Value wanted_;     // the filters before they were merged
    Value subscribed_; // the packet identifier of each filter
    Value error_, warning_;
    uint64_t connected_ms_ = 0;
    uint16_t last_id_ = 0;
    bool is_connected_ = false, is_finishing_ = false, awaits_pong_ = false;
    struct Counts {
        uint32_t connections = 0, failures = 0, retry_ms = 0, published = 0, received = 0, warnings = 0;
    } counts_;
};

} // namespace kube32::mqtt
