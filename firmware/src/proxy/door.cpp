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

// `entries` are separated by commas, and * stands for any name.
bool is_listed(std::string_view name, std::string_view entries) {
    while (!entries.empty()) {
        const std::string_view entry = stripped(consume_until(entries, ','));
        if (entry == "*" || (!name.empty() && net::same_name(entry, name))) {
            return true;
        }
    }
    return false;
}

// The value of a header, or "".
[[gnu::noinline]] std::string_view header_of(const net::RequestHead &request, const char *name) {
    return request.headers.find(name).value_or("");
}

// Browsers send Sec-Fetch-Site only to https and to localhost. Elsewhere, Origin or Referer must name the
// Host. A page can hide both in a GET, which then differs from a bookmark only by the lack of the SameSite
// cookie.
bool is_from_other_site(const net::RequestHead &request, const ServicePort &port, bool is_read) {
    const std::string_view source = request.headers.find("origin").value_or(header_of(request, "referer"));
    const std::string_view origin = source.substr(0, source.find('/', source.find('/') + 2));
    if (is_listed(origin, port.origins)) {
        return false;
    }
    if (const auto site = request.headers.find("sec-fetch-site")) {
        return *site != "same-origin" && *site != "none";
    }
    if (!origin.empty()) {
        return !net::same_name(after_last(origin, '/'), header_of(request, "host"));
    }
    const bool is_browser =
        request.headers.find("accept-language") && header_of(request, "user-agent").starts_with("Mozilla/");
    return is_browser && is_read && !contains(header_of(request, "cookie"), names::visit_cookie);
}

// Whether a browser uses a host name that may belong to another site. No page can remove Accept-Language.
bool may_be_rebound(const net::RequestHead &request, const ServicePort &port) {
    const std::string_view host = header_of(request, "host");
    const bool is_plain_browser = !request.headers.find("sec-fetch-site") &&
                                  (request.headers.find("origin") || request.headers.find("accept-language"));
    return is_plain_browser && !is_local(host) && !is_listed(before_first(host, ':'), port.hosts);
}

// Writes the response to a browser's request that the Service does not admit. Returns whether it has.
bool refuse_browser(const net::RequestHead &request, const ServicePort &port, PodAnswer &refusal) {
    const bool has_origins = !port.origins.empty();
    if (!port.is_device && !port.is_page && !has_origins) {
        return false;
    }
    const bool is_read = request.method == "GET" || request.method == "HEAD";
    // A program may act on any GET. Only its front page is open to links from other sites.
    const bool is_guarded = is_read ? has_origins && request.target != "/" : port.is_device || has_origins;
    const bool is_foreign = is_guarded && is_from_other_site(request, port, is_read);
    const bool is_command = is_foreign && !is_read;
    if (is_command || (!port.names_host && may_be_rebound(request, port))) {
        refusal =
            in_words(403, is_command ? text::devices::cross_site.text : text::devices::unnamed_host.text);
        return true;
    }
    if (is_foreign) {
        // The page's link repeats the request from the Service's own origin. The cookie spares bookmarks that
        // step.
        refusal = in_text(403, "text/html", text::devices::cross_site_link.text);
        refusal.headers.emplace_back("X-Frame-Options", "DENY");
        refusal.headers.emplace_back("Set-Cookie", names::visit_cookie);
        refusal.headers.back().second += "; Path=/; Max-Age=34560000; SameSite=Strict";
    }
    return is_foreign;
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
    if (!port || refuse_browser(exchange.request, *port, instead)) {
        co_return instead;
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
