// nodes/proxy and pods/proxy. While a pod is frozen or migrates, a user's request is held; nodes get the
// refusal at once, because their listeners hold requests themselves.
#include "proxy.hpp"

#include "workload_handlers.hpp"

#include "kube32/api/egress.hpp"
#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/api/identity/credentials.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_workloads.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/proxy/pods.hpp"

namespace kube32::api {

namespace {

// A board answers only when the whole image is in its flash.
constexpr uint32_t firmware_answer_ms = 600000;

// The headers that a proxy forwards, as an object. Those with the same name are joined.
Value end_to_end(const net::Headers &headers, WordList without) {
    Value kept;
    for (const net::Header &header : headers) {
        std::string_view name = header.name;
        if (proxy::is_framing(name) || headers.has("Connection", name) || without.has(ascii_lower(name))) {
            continue;
        }
        for (const Member &known : kept) {
            name = net::same_name(known.key(), name) ? known.key() : name;
        }
        Value &value = kept.edit(name);
        value = Value(cat(value, value.is_null() ? "" : ", ", header.value));
    }
    return kept;
}

// Like a kubelet that has the pod frozen, it tells proxies to hold the request.
Failure marked_frozen(Failure failure, const Value &pod, bool is_frozen) {
    return is_frozen ? std::move(failure).with_header(names::header_frozen, uid_of(pod)) : std::move(failure);
}

// A pod has one handler for all its ports, so the port matters only to NetworkPolicy.
Failure check_proxied_pod(const Call &call, std::string_view &name) {
    std::string_view scheme, port;
    bool is_valid = split_proxy_name(call.name, scheme, name, port) && port.size() <= 15 &&
                    (scheme.empty() || WordList("http https").has(scheme)) &&
                    ascii_lower(port).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == port.npos;
    if (is_valid && is_digits(port)) {
        const int64_t number = parse_integer(port).value_or(0);
        is_valid = number > 0 && number < 65536;
    }
    if (!is_valid) {
        return bad_request(say(text::answers::proxy_port, call.name));
    }
    if (call.user.node().empty()) {
        return {};
    }
    const Value target_port = is_digits(port) ? Value(parse_integer(port).value_or(0)) : Value(port);
    return egress::check_forwarded(call, name, target_port);
}

Failure as_pod_body_failure(const Call &call, Failure failure) {
    const uint64_t limit = limits::pod_request_body_bytes;
    const uint64_t found = std::max(call.exchange->request.body.length, limit + 1);
    return failure.code() == 413 ? Failure(413, say(text::answers::body_too_large, found, limit))
                                 : std::move(failure);
}

// A node without TLS accepts only firmware that is signed for its current challenge.
Failure sign_firmware(const Call &call, const KubeletAnswer &facts, Value &headers) {
    if (!facts.body.is_object()) {
        return unavailable(say(text::workloads::firmware_silent, call.name,
                               say(text::workloads::kubelet_status, facts.status)),
                           1);
    }
    headers.set(names::header_signature, call.cluster.credentials->signature(
                                             call.name, facts.body.str("challenge"), call.q("sha256")));
    return {};
}

} // namespace

bool split_proxy_name(std::string_view asked, std::string_view &scheme, std::string_view &name,
                      std::string_view &port) {
    if (asked.find(':') != asked.rfind(':')) {
        scheme = consume_until(asked, ':');
    }
    name = consume_until(asked, ':');
    port = asked;
    return !contains(port, ":");
}

ProxiedRequest::ProxiedRequest(Call &call)
    : call_(call), shared_(*call.cluster.forwarding), is_from_node_(!call.user.node().empty()),
      headers_(end_to_end(call.exchange->request.headers,
                          is_from_node_ ? "authorization host expect" : "cookie authorization host expect")) {
}

ProxiedRequest::~ProxiedRequest() = default;

net::Client::Request ProxiedRequest::outgoing() {
    header_list_.clear();
    for (const Member &header : headers_) {
        header_list_.push_back({header.key(), header.str()});
    }
    net::Client::Request request;
    request.method = call_.method;
    request.target = target_;
    request.headers = header_list_;
    request.body = call_.body;
    request.is_sent_once = call_.method != "GET" || target_.starts_with("/proxy/");
    return request;
}

async::Task<void> ProxiedRequest::send_to_node() {
    Cluster &cluster = call_.cluster;
    stream_.caller = Caller::user;
    failure = co_await shared_.take_slot(call_.name, slot_);
    if (!failure && call_.rest == "firmware" && call_.method == "PUT") {
        if (!cluster.credentials->proof_of(call_.name).empty()) {
            const KubeletAnswer facts =
                co_await cluster.kubelets->ask(call_.name, "GET", "/firmware", stream_.answer_ms);
            failure = sign_firmware(call_, facts, headers_);
        }
        stream_.answer_ms = firmware_answer_ms;
    }
    if (failure) {
        co_return;
    }
    target_ = cat("/", call_.rest, call_.query_part);
    net::Client::Request request = outgoing();
    const net::Framing &body = call_.exchange->request.body;
    if (body.length != 0) {
        request.source_bytes = body.length;
    }
    if (body.length != 0 || body.kind == net::Framing::Kind::chunked) {
        request.source = call_.exchange;
    }
    failure = co_await cluster.kubelets->request(call_.name, request, stream_);
}

Failure ProxiedRequest::locate(std::string_view name) {
    const Value pod = call_.cluster.get(Kind::Pod, call_.ns, name);
    node_ = node_of(pod);
    target_ = cat("/proxy/", call_.ns, "/", name, "/", call_.rest, call_.query_part);
    has_just_moved_ = shared_.has_just_moved(key_of(pod));
    if (!pod) {
        return not_delivered(not_found(resource_of(Kind::Pod), name));
    }
    if (!node_.empty() && pod.is("status.phase", "Running")) {
        return {};
    }
    const uint32_t retry_s = is_finished(pod) ? 0 : uint32_t(limits::pod_retry_after_s);
    return marked_frozen(not_delivered(unavailable(say(text::answers::not_running, name), retry_s)), pod,
                         is_held_up(pod));
}

// The pod migrated while the request was in flight, or its new node does not know it yet.
Failure ProxiedRequest::left_node(std::string_view name) const {
    const Value pod = call_.cluster.get(Kind::Pod, call_.ns, name);
    if (!pod) {
        return not_delivered(not_found(resource_of(Kind::Pod), name));
    }
    return marked_frozen(
        not_delivered(unavailable(say(text::answers::moving, name), limits::pod_retry_after_s)), pod,
        is_held_up(pod) || node_of(pod) != node_);
}

async::Task<void> ProxiedRequest::send_to_pod(std::string_view pod) {
    failure = locate(pod);
    stream_.origin = call_.user.node();
    // A pod's own call must not wait for a slot, which the request that the pod is serving may have.
    stream_.caller = is_from_node_ && call_.exchange->request.headers.find(names::header_chain)
                         ? Caller::pod
                         : Caller::user;
    if (!failure && stream_.caller == Caller::user) {
        failure = co_await shared_.take_slot(node_, slot_);
    }
    if (!failure) {
        failure = co_await call_.cluster.kubelets->request(node_, outgoing(), stream_);
    }
    if (has_header(names::header_not_here)) {
        co_await discard(0);
        failure = left_node(pod);
    }
}

bool ProxiedRequest::has_header(std::string_view name) const {
    return failure ? failure.headers().has(name) : stream_.head().headers.find(name).has_value();
}

bool ProxiedRequest::was_refused() const {
    return has_header(names::header_frozen) || has_header(names::header_not_delivered);
}

bool ProxiedRequest::is_worth_holding() const {
    return was_held() || has_just_moved_ ? was_refused() : has_header(names::header_frozen);
}

bool ProxiedRequest::hold() {
    const uint64_t now_ms = call_.cluster.loop.now_ms();
    if (!was_held() &&
        held_request_.take(shared_.held_requests, size_t(limits::proxy_held_requests_in_all)) &&
        held_bytes_.take(shared_.held_bytes, size_t(limits::proxy_held_bytes_in_all), call_.body.size())) {
        held_until_ms_ = now_ms + limits::proxy_hold_ms;
    }
    return now_ms < held_until_ms_;
}

async::Task<void> ProxiedRequest::discard(uint32_t pause_ms) {
    if (!failure) {
        co_await stream_.read_json(1024);
    }
    stream_.close();
    slot_.release();
    co_await call_.cluster.loop.sleep(pause_ms);
}

// Returns whether the body's length is known.
bool ProxiedRequest::write_head() {
    net::Exchange &exchange = *call_.exchange;
    const net::Headers &headers = stream_.head().headers;
    exchange.begin(stream_.status());
    for (const Member &header : end_to_end(headers, "set-cookie date")) {
        exchange.header(header.key(), header.str());
    }
    if (!headers.find("Content-Type")) {
        exchange.header("Content-Type", "application/octet-stream");
    }
    Value cookies;
    for (const net::Header &header : headers) {
        if (is_from_node_ && net::same_name(header.name, "Set-Cookie")) {
            cookies.push(net::escaped(header.value));
        }
    }
    if (cookies) {
        exchange.header(names::header_set_cookie, join(cookies, ","));
    }
    const std::optional<int64_t> length = parse_integer(headers.find("Content-Length").value_or(""));
    if (length) {
        exchange.body_of(uint64_t(*length));
    } else {
        exchange.body_in_pieces();
    }
    return length.has_value();
}

async::Task<Answer> ProxiedRequest::relay() {
    held_request_.release();
    held_bytes_.release();
    K32_CO_TRY(std::move(failure));
    if (!write_head()) {
        co_await call_.exchange->flush();
    }
    uint64_t bytes = 0;
    const bool is_whole = co_await copy_body(stream_, *call_.exchange, bytes);
    if (is_whole) { // otherwise the connection closes, which tells the client
        co_await call_.exchange->end();
    }
    co_return Answer();
}

async::Task<Answer> node_proxy(Call &call) {
    ProxiedRequest request(call);
    co_await request.send_to_node();
    Answer relayed = co_await request.relay();
    co_return relayed;
}

async::Task<Answer> pod_proxy(Call &call) {
    std::string_view pod;
    ProxiedRequest request(call);
    request.failure = co_await call.read_body(size_t(limits::pod_request_body_bytes));
    request.failure = request.failure ? as_pod_body_failure(call, std::move(request.failure))
                                      : check_proxied_pod(call, pod);
    for (bool tries = !request.failure; tries;) {
        co_await request.send_to_pod(pod);
        tries = call.user.node().empty() && request.is_worth_holding() && request.hold();
        if (tries) {
            co_await request.discard(limits::proxy_hold_retry_ms);
        }
    }
    Answer relayed = co_await request.relay();
    co_return relayed;
}

} // namespace kube32::api
