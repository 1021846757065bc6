// Plain HTTP from clients, within limits, on to pods.
#include "door.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/base/request_frame.hpp"
#include "kube32/base/words.hpp"
#include "kube32/formats/event_streams.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_devices.hpp"
#include "kube32/generated/messages_streams.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/json/streamed.hpp"
#include "kube32/proxy/paths.hpp"

#include <algorithm>
#include <array>

namespace kube32::proxy {

namespace {

// What a pod sees of a client's headers, with the client's address.
Headers for_pod(const net::Exchange &exchange) {
    Headers found;
    const auto add = [&found](std::string_view name, std::string_view value) {
        for (auto &[known, all] : found) {
            if (net::same_name(known, name)) {
                all += ", ";
                all += value;
                return;
            }
        }
        found.emplace_back(name, value);
    };
    for (const net::Header &header : exchange.request.headers) {
        for (const std::string_view name : names::headers_for_pods) {
            if (net::same_name(name, header.name) && !exchange.request.headers.has("connection", name)) {
                add(name, header.value);
            }
        }
    }
    add("X-Forwarded-For", exchange.client_address());
    return found;
}

// Whether no other site can own the name, and point it at this node (DNS rebinding).
bool is_local(std::string_view host) {
    const std::string name = ascii_lower(before_first(host, ':'));
    for (const std::string_view domain : names::local_domains) {
        if (name.ends_with(domain)) {
            return true;
        }
    }
    // An IPv6 address has no dot before its first colon, and browsers take a final number for an IPv4
    // address.
    return !contains(name, ".") || is_digits(after_last(name, '.'));
}

// Why a browser's request is refused, or nothing. Browsers send Sec-Fetch-Site only to https and to
// localhost. Elsewhere, Origin must name the Host. A GET has no Origin, but no page can remove
// Accept-Language.
std::string_view refusal_of_page(const net::RequestHead &request, const ServicePort &port) {
    const bool is_command = port.is_device && request.method != "GET" && request.method != "HEAD";
    if (const auto site = request.headers.find("sec-fetch-site")) {
        return !is_command || *site == "same-origin" || *site == "none" ? "" : text::devices::cross_site.text;
    }
    const auto origin = request.headers.find("origin");
    const std::string_view host = request.headers.find("host").value_or("");
    if (is_command && origin && !net::same_name(after_last(*origin, '/'), host)) {
        return text::devices::cross_site.text;
    }
    const bool is_browser = origin || request.headers.find("accept-language");
    return !is_browser || port.names_host || is_local(host) ? "" : text::devices::unnamed_host.text;
}

enum class Got : uint8_t { whole, too_large, too_much, late, broken };

// What a request's body takes of a listener's room.
class Room {
  public:
    explicit Room(uint64_t &used) : used_(used) {}
    ~Room() { used_ -= mine_; }
    Room(const Room &) = delete;
    Room &operator=(const Room &) = delete;
    bool take(size_t bytes) {
        used_ += bytes;
        mine_ += bytes;
        return used_ <= limits::ingress_body_bytes;
    }

  private:
    uint64_t &used_;
    uint64_t mine_ = 0;
};

async::Task<Got> read_body(async::Loop &loop, net::Exchange &exchange, Room &room, std::string &into) {
    if (exchange.request.body.length > limits::pod_request_body_bytes) {
        co_return Got::too_large;
    }
    std::array<uint8_t, 1024> piece;
    while (true) {
        const auto got = co_await async::within(loop, limits::api_read_stall_ms, exchange.read(piece));
        if (!got || *got <= 0) {
            co_return !got ? Got::late : *got == 0 ? Got::whole : Got::broken;
        }
        if (into.size() + size_t(*got) > limits::pod_request_body_bytes) {
            co_return Got::too_large;
        }
        if (!room.take(size_t(*got)) || !memory::has_room_for(into, size_t(*got))) {
            co_return Got::too_much;
        }
        into.append(reinterpret_cast<const char *>(piece.data()), size_t(*got));
    }
}

} // namespace

async::Task<void> pass_on(async::Loop &loop, PodAnswer answer, net::Exchange &exchange, Headers marks) {
    exchange.begin(answer.status);
    for (const auto &[name, value] : marks) {
        exchange.header(name, value);
    }
    for (const auto &[name, value] : answer.headers) {
        if (is_for_clients(name)) {
            exchange.header(name, value);
        }
    }
    const bool is_empty = has_no_body(answer.status) || answer.body == nullptr;
    if (is_empty || answer.length >= 0) {
        exchange.body_of(is_empty ? 0 : uint64_t(answer.length));
    } else {
        exchange.body_in_pieces();
    }
    // A Device's report is short, and a slow client makes a board hold this buffer for long.
    const auto most_bytes = int64_t(std::min<uint64_t>(2048, limits::pod_response_ahead_bytes / 4));
    const auto bytes =
        size_t(answer.length < 0 ? most_bytes : std::clamp<int64_t>(answer.length, 1, most_bytes));
    std::vector<uint8_t> piece = memory::for_request([bytes] { return std::vector<uint8_t>(bytes); });
    const uint64_t stall_ms = answer.stall_ms != 0 ? answer.stall_ms : limits::stream_write_stall_ms;
    int32_t got = is_empty || exchange.request.method == "HEAD" ? 0 : 1;
    while (got > 0) {
        got = co_await answer.body->read(piece);
        if (got > 0) {
            const auto sent =
                co_await async::within(loop, stall_ms, exchange.write(std::span(piece).first(size_t(got))));
            got = sent && *sent ? got : -1;
        }
    }
    if (got < 0) {
        exchange.close_after();
        co_return;
    }
    co_await exchange.end();
}

Door::Door(async::Loop &loop, Forwarder &forwarder, const RouteTable &table, Viewers &node_viewers)
    : table_(table), loop_(loop), forwarder_(forwarder), viewers_(node_viewers),
      server_(loop, *this, nullptr, uint32_t(limits::api_read_stall_ms), limits::ingress_connections) {}

async::Task<void> Door::handle(net::Exchange &exchange) {
    PodAnswer answer = co_await ask(exchange);
    if (answer.is_answered()) {
        co_await pass_on(loop_, std::move(answer), exchange);
    } else {
        exchange.close_after(); // the client has gone
    }
}

PodAnswer Door::in_place_of(PodAnswer missed, const ServicePort &port) const {
    return in_its_place(std::move(missed), port.service);
}

Feed Door::feed_of(const net::Exchange &exchange) const {
    const std::string_view path = before_first(exchange.request.target, '?');
    PodAnswer unused;
    const std::optional<ServicePort> port = choose(exchange, path, unused);
    if (!port) {
        return {};
    }
    const bool has_policy = table_.has_ingress_policy(port->space);
    return {port->space, event_streams::topics_at(port->streams, path),
            has_policy ? json_hash(table_.whole()["ingressPolicies"]) : 0};
}

// The table may have changed while the request waited.
PodAnswer Door::open_stream(net::Exchange &exchange) {
    Feed feed = feed_of(exchange);
    return feed.topics.empty() ? in_its_place(abi::not_here)
                               : viewers_.open(exchange, *this, std::move(feed));
}

async::Task<PodAnswer> Door::ask(net::Exchange &exchange) {
    PodRequest request;
    request.method = exchange.request.method;
    request.target = exchange.request.target;
    const std::string_view path = std::string_view(request.target).substr(0, request.target.find('?'));
    const std::string fault = request.target[0] == '/' ? std::string(path_fault(path))
                                                       : words(text::routes::target, path.substr(0, 200));
    if (!fault.empty()) {
        exchange.close_after();
        co_return in_words(400, fault);
    }
    PodAnswer instead;
    const std::optional<ServicePort> port = choose(exchange, path, instead);
    if (!port) {
        co_return instead;
    }
    const std::string_view refusal =
        port->is_device || port->is_page ? refusal_of_page(exchange.request, *port) : "";
    if (!refusal.empty()) {
        co_return in_words(403, refusal);
    }
    Room room(body_bytes_);
    const Got got = co_await read_body(loop_, exchange, room, request.body);
    if (got == Got::broken) {
        co_return PodAnswer();
    }
    if (got != Got::whole) {
        exchange.close_after();
        co_return got == Got::too_large ? in_its_place(abi::too_large)
        : got == Got::too_much          ? in_words(503, text::routes::busy.text)
                                        : in_words(400, text::routes::body_late.text);
    }
    const bool is_stream = request.method == "GET" && !event_streams::topics_at(port->streams, path).empty();
    if (is_stream && !table_.has_ingress_policy(port->space)) {
        co_return open_stream(exchange);
    }
    if (is_stream) { // ingress rules admit a viewer if they let its request reach a pod
        request.method = "HEAD";
    }
    request.headers = for_pod(exchange);
    request.client = exchange.client_address();
    PodAnswer answer = co_await forwarder_.send(*port, request);
    answer = in_place_of(std::move(answer), *port);
    if (is_stream) {
        const bool is_admitted = answer.status < 400 || answer.status == 404 || answer.status == 405;
        co_return is_admitted ? open_stream(exchange) : in_words(answer.status, text::streams::denied.text);
    }
    co_return answer;
}

} // namespace kube32::proxy
