#include "link.hpp"

#include "kube32/api/status.hpp"
#include "kube32/async/tasks.hpp"
#include "kube32/async/wait_for.hpp"
#include "kube32/base/memory.hpp"
#include "kube32/base/node_log.hpp"
#include "kube32/formats/mqtt_filters.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/formats/utf8.hpp"
#include "kube32/generated/api_mqtt.hpp"
#include "kube32/generated/messages_mqtt.hpp"
#include "kube32/generated/messages_tls.hpp"

#include <algorithm>

namespace kube32::mqtt {

namespace {

// Adds a filter to an array of filters that do not overlap.
void add_disjoint(Value &filters, std::string filter) {
    for (bool has_merged = true; has_merged;) {
        has_merged = false;
        for (Member &other : filters.edit_each()) {
            if (auto both = merged(filter, other.str())) {
                filter = std::move(*both);
                filters.erase_member(other);
                has_merged = true;
            }
        }
    }
    filters.push(filter);
}

} // namespace

// One attempt to connect. Its tasks are cancelled before its stream is closed.
class Link::Open {
  public:
    explicit Open(Link &link) : tasks(link.loop_), link_(link) { link.ended_.clear(); }
    ~Open() {
        link_.is_connected_ = link_.is_finishing_ = link_.awaits_pong_ = false;
        std::string().swap(link_.outbox_);
        link_.wanted_ = link_.subscribed_ = Value();
    }
    Open(const Open &) = delete;
    Open &operator=(const Open &) = delete;

    std::unique_ptr<net::Tls> tls;
    std::unique_ptr<net::Stream> stream;
    async::Tasks tasks;

  private:
    Link &link_;
};

async::Task<void> Link::run(std::string client_id) {
    while (true) {
        {
            Open open(*this);
            open.tasks.spawn(serve(open, client_id));
            co_await async::wait_for(loop_, ended_, contract::connect_ms);
            if (!is_connected_) {
                end("Timeout", text::mqtt::no_answer);
            }
            co_await ended_.wait();
            if (is_connected_ && loop_.now_ms() - connected_ms_ >= contract::stable_ms) {
                counts_.retry_ms = 0;
            }
        }
        listener_.disconnected();
        counts_.retry_ms = std::clamp(2 * counts_.retry_ms, contract::retry_first_ms, contract::retry_max_ms);
        co_await loop_.sleep(counts_.retry_ms);
    }
}

async::Task<void> Link::connect(Open &open) {
    if (settings.is_secure) {
        if (api::check_memory(net::outside_session_bytes(settings.ca))) {
            co_return end("OutOfMemory", text::mqtt::no_memory);
        }
        auto made = net::Tls::for_outside({.roots = settings.ca,
                                           .uses_public_roots = settings.ca.empty(),
                                           .remedy = text::tls::broker_root.text});
        if (!made) {
            const bool has_no_root = made.error().kind() == ErrorKind::refused;
            co_return end(has_no_root ? "InvalidSettings" : "OutOfMemory", made.error().text());
        }
        open.tls = std::move(*made);
    }
    auto socket = co_await net::connect(loop_, settings.host, settings.port);
    if (!socket) {
        co_return end("Unreachable", say(text::mqtt::unreachable, socket.error().text()));
    }
    if (!settings.is_secure) {
        open.stream = std::make_unique<net::TcpStream>(loop_, std::move(*socket));
        co_return;
    }
    auto stream = co_await open.tls->open(loop_, std::move(*socket), settings.host);
    if (stream) {
        open.stream = std::move(*stream);
    } else if (stream.error().cause() == ErrorCause::untrusted_certificate) {
        end("TlsFailed", stream.error().text());
    } else {
        end("TlsFailed", text::mqtt::tls_failed);
    }
}

async::Task<void> Link::serve(Open &open, std::string_view client_id) {
    co_await connect(open);
    if (open.stream) {
        put_connect(outbox_, {client_id, cat(settings.base, "status"), contract::offline, settings.username,
                              settings.password, settings.keepalive_s});
        open.tasks.spawn(write(*open.stream));
        open.tasks.spawn(read(*open.stream));
        co_await ping();
    }
}

// A write that blocks also delays the ping, so this notices a broker that has stopped reading.
async::Task<void> Link::ping() {
    while (true) {
        co_await loop_.sleep(settings.keepalive_s * 1000u);
        if (awaits_pong_) {
            co_return end("Timeout", text::mqtt::no_answer);
        }
        if (is_connected_ && !is_finishing_) {
            put_ping(outbox_);
            awaits_pong_ = true;
            wake();
        }
    }
}

async::Task<void> Link::write(net::Stream &stream) {
    while (true) {
        wake_.clear();
        if (outbox_.empty() && is_connected_ && !is_finishing_) {
            listener_.writable();
        }
        if (outbox_.empty()) {
            co_await wake_.wait();
            continue;
        }
        const std::string sent = std::exchange(outbox_, {});
        const bool is_written = co_await stream.write(as_bytes(sent));
        if (!is_written) {
            co_return end("ConnectionLost", text::mqtt::lost);
        }
    }
}

async::Task<void> Link::read(net::Stream &stream) {
    Parser parser(contract::packet_bytes);
    uint8_t piece[512];
    while (!ended_.is_set()) {
        const int32_t got = co_await stream.read(piece);
        if (got <= 0) {
            co_return end("ConnectionLost", text::mqtt::lost);
        }
        for (auto input = as_text(Bytes(piece, size_t(got))); !input.empty() && !ended_.is_set();) {
            take(parser.next(input));
        }
    }
}

void Link::take(const Packet &packet) {
    using Kind = Packet::Kind;
    if (packet.kind == Kind::malformed) {
        end("ProtocolError", text::mqtt::malformed);
    } else if (packet.kind == Kind::connack) {
        take_connack(packet.code);
    } else if (packet.kind == Kind::pingresp) {
        awaits_pong_ = false;
    } else if (packet.kind == Kind::publish) {
        counts_.received++;
        listener_.received(packet.topic, packet.payload, packet.is_retained);
    } else if (packet.kind == Kind::skipped && packet.size <= contract::packet_bytes) {
        warn("OutOfMemory", text::mqtt::no_memory);
    } else if (packet.kind == Kind::skipped) {
        warn("MessageTooLarge", say(text::mqtt::too_large, packet.size,
                                    is_utf8(packet.topic) ? packet.topic : "?", contract::packet_bytes));
    } else if (packet.kind == Kind::suback && packet.code == 0x80) {
        for (const Member &filter : subscribed_) {
            if (filter == packet.id) {
                warn("SubscriptionRefused", say(text::mqtt::filter_refused, filter.key()));
            }
        }
    }
}

void Link::take_connack(uint8_t code) {
    if (code == 4 || code == 5) { // 3.2.2.3
        return end("NotAuthorized", text::mqtt::not_authorized);
    }
    if (code != 0) {
        return end("Refused", say(text::mqtt::refused, code));
    }
    is_connected_ = true;
    connected_ms_ = loop_.now_ms();
    counts_.connections++;
    node_log::print(say(text::mqtt::connected, settings.url));
    listener_.connected();
    wake();
}

// The broker closes the connection once it has read DISCONNECT.
async::Task<void> Link::finish() {
    if (is_connected_) {
        put_disconnect(outbox_);
        is_finishing_ = true;
        wake();
        co_await async::wait_for(loop_, ended_, contract::close_ms);
    }
}

void Link::reset() {
    counts_ = {};
    error_ = warning_ = Value();
}

bool Link::publish(std::string_view topic, std::string_view payload, bool is_retained) {
    if (!is_connected_ || is_finishing_ || outbox_.size() >= (is_retained ? 4 : 1) * contract::outbox_bytes ||
        !memory::has_room_for(outbox_, topic.size() + payload.size() + 8)) {
        warn("QueueFull", say(text::mqtt::outbox_full, topic));
        return false;
    }
    put_publish(outbox_, topic, payload, is_retained);
    counts_.published++;
    wake();
    return true;
}

uint16_t Link::next_id() {
    return last_id_ = uint16_t(last_id_ % UINT16_MAX + 1);
}

void Link::subscribe(const Value &filters, const Value &replay) {
    if (!is_connected_ || is_finishing_ || (filters == wanted_ && !replay)) {
        return;
    }
    wanted_ = filters;
    Value disjoint;
    for (const Value &filter : filters) {
        add_disjoint(disjoint, std::string(filter.str()));
    }
    for (Member &old : subscribed_.edit_each()) {
        if (!disjoint.contains(old.key())) {
            put_unsubscribe(outbox_, next_id(), old.key());
            subscribed_.erase_member(old);
        }
    }
    for (const Value &filter : disjoint) {
        bool is_due = !subscribed_.has(filter);
        for (const Value &part : replay) {
            is_due = is_due || covers(filter.str(), part.str());
        }
        if (is_due) {
            put_subscribe(outbox_, next_id(), filter.str());
            subscribed_.set(filter, last_id_);
        }
    }
    wake();
}

Value Link::problem(const char *reason, Arg message) const {
    return make_json("{reason:$,message:$,secondsAgo:$}", reason, message, loop_.now_ms() / 1000);
}

void Link::end(const char *reason, Arg message) {
    if (!ended_.is_set() && !is_finishing_) {
        fail(reason, message);
    }
    ended_.set();
}

void Link::fail(const char *reason, Arg message) {
    if (is_connected_ || !error_.is("message", message)) {
        node_log::print(say(text::mqtt::failed, settings.url, message));
    }
    error_ = problem(reason, message);
    counts_.failures++;
}

void Link::warn(const char *reason, Arg message) {
    warning_ = problem(reason, message);
    counts_.warnings++;
}

Value Link::status() const {
    Value found =
        make_json("{connected:$,url:$,cluster:$,connections:$,failures:$,retryMs:$,published:$,"
                  "received:$,warnings:$,subscriptions:[],lastError:?,lastWarning:?}",
                  is_connected_, settings.url, settings.cluster, counts_.connections, counts_.failures,
                  counts_.retry_ms, counts_.published, counts_.received, counts_.warnings, error_, warning_);
    for (const Member &filter : subscribed_) {
        found.edit("subscriptions").push(filter.key());
    }
    found.edit("subscriptions").sort();
    for (Member &member : found.edit_each()) {
        if (member.is_object()) { // a problem, which holds the time when it occurred
            member.set("secondsAgo", int64_t(loop_.now_ms() / 1000) - member["secondsAgo"].integer());
        }
    }
    return found;
}

} // namespace kube32::mqtt
