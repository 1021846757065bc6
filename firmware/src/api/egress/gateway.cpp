// POST /apis/kube32.io/v1/egress, as in api/subresources/egress.py.
//
// A board has no flags, so the allowed ranges and the private roots come from a ConfigMap.
#include "gateway.hpp"

#include "kube32/api/formats/devices.hpp"
#include "kube32/api/formats/needs.hpp"
#include "kube32/base/node_log.hpp"
#include "kube32/generated/messages_egress.hpp"
#include "kube32/generated/messages_sockets.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/net/resolver.hpp"
#include "kube32/net/server.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/proxy/url.hpp"
#include "kube32/wasm/grants.hpp"

#include <arpa/inet.h>
#include <cstdlib>
#include <sys/socket.h>

namespace kube32::api::egress {

Value settings_of(const Cluster &cluster) {
    return cluster.get(Kind::ConfigMap, "kube-system/kube32-egress")["data"];
}

int64_t number_in(const Call &call, const char *name, int64_t most) {
    const int64_t number = parse_integer(call.q(name)).value_or(-1);
    return number < 0 || number > most ? -1 : number;
}

Value denial(int32_t error, Arg cause) {
    return make_json("{error:$,cause:$}", error, cause);
}

void log_denial(const Call &call, std::string_view host, int64_t port, Arg reason) {
    const std::string line = say(text::egress::denied, call.q("pod"), cat(host, ":", port), reason);
    if (std::exchange(call.cluster.gateway->last_denial, line) != line) {
        node_log::print(line);
    }
}

#ifdef __linux__
std::optional<net::Place> mock_server() {
    const char *port = std::getenv("KUBE32_MOCKS_PORT");
    if (port == nullptr) {
        return std::nullopt;
    }
    net::Place mocks;
    mocks.host = "127.0.0.1";
    mocks.port = uint16_t(parse_integer(port).value_or(0));
    mocks.is_outside = true;
    return mocks;
}
#endif

namespace {

Failure find_caller(const Call &call, bool is_for_socket, Value &pod) {
    pod = call.cluster.get(Kind::Pod, call.q("pod"));
    const abi::Grant needed = is_for_socket ? abi::Grant::sockets : abi::Grant::call;
    bool is_granted = false;
    for (const Value &capability : added_capabilities(pod)) {
        is_granted |= wasm::grant_for(abi::GrantSource::capabilities, capability.str()) == needed;
    }
    const bool is_own = !call.user.node().empty() && node_of(pod) == call.user.node();
    if (is_own && is_granted) {
        return {};
    }
    return forbidden_because("pods", after_last(call.q("pod"), '/'),
                             is_for_socket ? text::sockets::not_own_pod : text::egress::not_own_pod);
}

Value review_address(const Call &call, const Value &caller, std::string_view address, int64_t port) {
    bool is_node = false;
    for (const Value &node : call.cluster.list(Kind::Node)) {
        is_node = is_node || node.at("status.addresses").find("address", address);
    }
    const bool is_allowed = allows(call.cluster, caller, {address, port});
    if (!is_allowed) {
        log_denial(call, address, port, text::egress::no_rule);
    }
    return make_json("{allowed:$,node:$}", is_allowed, is_node);
}

// A Device's route stands for the Service that the Device should have.
Value service_of_route(const Cluster &cluster, std::string_view key) {
    std::string_view name = key;
    const std::string_view space = consume_until(name, '/');
    if (!consume(name, names::device_route_prefix)) {
        return cluster.get(Kind::Service, key);
    }
    return make_json("{metadata:{namespace:$},spec:$}", space, devices::service_spec(name));
}

Value review_service(const Call &call, const Value &caller, int64_t port) {
    const Value service = service_of_route(call.cluster, call.q("service"));
    const Value space = call.cluster.get(Kind::Namespace, namespace_of(service));
    Value target;
    for (const Value &row : service.at("spec.ports")) {
        target = row["port"] == port && row["protocol"] == "TCP" ? row["targetPort"] : target;
    }
    Value allowed = Value::array();
    bool has_pods = false;
    for (const Value &pod : call.cluster.list(Kind::Pod, namespace_of(service))) {
        if (service.at("spec.selector") && has_labels(labels_of(pod), service.at("spec.selector"))) {
            has_pods = true;
            if (allows(call.cluster, caller,
                       {pod.str("status.podIP"), port_number(pod, target), pod, labels_of(space)})) {
                allowed.push(name_of(pod));
                if (is_isolated(call.cluster, pod)) { // its name in the route table
                    allowed.push(cat(name_of(pod), ":", target));
                }
            }
        }
    }
    if (has_pods && !allowed) {
        log_denial(call, call.q("service"), port, text::egress::no_rule);
    }
    return make_json("{allowed:$,pods:$}", !has_pods || allowed, allowed);
}

Answer review(const Call &call, const Value &caller) {
    const int64_t port = number_in(call, "port", UINT16_MAX);
    if (port < 0) {
        return bad_request(text::egress::malformed);
    }
    return Answer(200, call.q("service").empty() ? review_address(call, caller, call.q("address"), port)
                                                 : review_service(call, caller, port));
}

#ifdef __linux__
// Under `kube32-cli test`, its server takes the place of the mocked hosts. False for a real host.
async::Task<Value> ask_for_mock(async::Loop &loop, std::string path) {
    const auto mocks = mock_server();
    if (!mocks) {
        co_return Value();
    }
    net::Client client(loop, *mocks);
    net::Client::Request question;
    question.target = path;
    const auto verdict = co_await client.ask(question);
    if (!verdict) {
        co_return denial(abi::K32_ERR_HOSTUNREACH, "");
    }
    if (verdict->head.status == 404) {
        co_return Value();
    }
    if (verdict->head.status != 200) {
        co_return denial(abi::K32_ERR_PERM, "the test has no mock for this host");
    }
    co_return make_json("{address:$,port:$,mock:true}", mocks->host, mocks->port);
}
#endif

// The address and the port to connect to and the cluster's roots, or an error of the pod ABI and its cause.
async::Task<Value> destination_of(const Call &call, const Value &caller, std::string host, int64_t port) {
#ifdef __linux__
    Value mock = co_await ask_for_mock(call.cluster.loop, "/" + host);
    if (mock) {
        co_return mock;
    }
#endif
    const auto address = co_await net::resolve(call.cluster.loop, host);
    if (!address) {
        co_return denial(abi::K32_ERR_NOENT, "");
    }
    char dotted[16] = "";
    inet_ntop(AF_INET, &*address, dotted, sizeof dotted);
    const Value verdict = review_address(call, caller, dotted, port);
    if (!verdict["allowed"]) {
        co_return denial(abi::K32_ERR_PERM, text::egress::policy);
    }
    const Value settings = settings_of(call.cluster);
    if (is_protected(dotted, settings["allow"].str(), bool(verdict["node"]))) {
        const std::string cause = say(text::egress::guarded, allow_setting);
        log_denial(call, dotted, port, cause);
        co_return denial(abi::K32_ERR_PERM, cause);
    }
    co_return make_json("{address:$,port:$,roots:$}", std::string_view(dotted), port,
                        settings["ca.crt"].str());
}

// For a board that can connect by itself. An empty verdict tells it to send the call here instead.
async::Task<Answer> review_callee(const Call &call, const Value &caller) {
    const int64_t port = number_in(call, "port", UINT16_MAX);
    if (port <= 0 || !proxy::Url(cat("http://", call.q("callee"))).is_valid) {
        co_return bad_request(text::egress::malformed);
    }
    const Value verdict = co_await destination_of(call, caller, std::string(call.q("callee")), port);
    // Loopback means the computer of the control plane.
    const Value node = call.cluster.get(Kind::Node, node_of(caller));
    const bool is_here = bool(node.at("status.addresses").find("address", "127.0.0.1"));
    const bool is_out_of_reach = verdict["address"].str().starts_with("127.") && !is_here;
    co_return Answer(200, verdict["mock"] || is_out_of_reach ? Value::object() : verdict);
}

// The node's end of a call that the control plane makes for it.
class Relayed final : public proxy::Transfer {
  public:
    // `body` has been read, and the rest is to come from `node`.
    Relayed(net::Exchange &node, std::string_view body) : node_(node), body_(body) {}

    async::Task<int32_t> read(MutableBytes into) override {
        if (wants_head) {
            const int32_t got = co_await node_.read(into);
            co_return got;
        }
        const size_t count = body_.copy(reinterpret_cast<char *>(into.data()), into.size());
        body_.remove_prefix(count);
        co_return int32_t(count);
    }

    void begin(uint32_t status, int64_t) override {
        node_.begin(200);
        node_.header(names::header_egress_result, decimal(status));
        if (wants_head) {
            node_.header("Content-Type", "message/http");
        }
        node_.body_in_pieces();
    }

    async::Task<int32_t> write(Bytes piece) override {
        const uint64_t left = wants_head ? UINT64_MAX : uint64_t(most_bytes) + 1 - passed_;
        piece = piece.first(size_t(std::min<uint64_t>(piece.size(), left)));
        passed_ += piece.size();
        const bool is_sent = co_await node_.write(piece);
        if (!is_sent) {
            co_return abi::K32_ERR_IO;
        }
        co_return piece.size() == left ? enough : 0;
    }

  private:
    net::Exchange &node_;
    std::string_view body_;
    uint64_t passed_ = 0;
};

// Returns the status, or an error of the pod ABI.
async::Task<int32_t> call_for_node(Call &call, const Value &caller, const net::RequestHead &head,
                                   Relayed &relayed, std::string &cause) {
    proxy::Outbound outbound(call.cluster.loop, call.cluster.gateway->slots, relayed);
    const proxy::Url url(head.target);
    const Value verdict = co_await destination_of(call, caller, url.host, url.effective_port());
    if (verdict["error"]) {
        cause = verdict["cause"].str();
        co_return int32_t(verdict["error"].integer());
    }
    const proxy::Destination to{std::string(verdict["address"].str()), uint16_t(verdict["port"].integer()),
                                std::string(verdict["roots"].str()), bool(verdict["mock"])};
    proxy::PodRequest request;
    request.method = head.method;
    request.target = head.target;
    for (const net::Header &header : head.headers) {
        if (proxy::is_for_servers(header.name) ||
            (relayed.wants_head && net::same_name(header.name, "host"))) {
            request.headers.emplace_back(header.name, header.value);
        }
    }
    const int32_t status = co_await outbound.run(request, to, cause);
    if (status > 0) {
        co_await call.exchange->end();
    }
    co_return status;
}

// Reads the pod's roots and the head of its request into `call.body`.
async::Task<Failure> read_start(Call &call, int64_t size) {
    if (size <= 0) {
        co_return bad_request(text::egress::malformed);
    }
    K32_CO_TRY(check_memory(size_t(size)));
    call.body.resize(size_t(size));
    for (size_t at = 0; at < call.body.size();) {
        const MutableBytes rest(reinterpret_cast<uint8_t *>(call.body.data()) + at, call.body.size() - at);
        const int32_t got = co_await call.exchange->read(rest);
        if (got <= 0) {
            co_return call.incomplete_body();
        }
        at += size_t(got);
    }
    co_return Failure();
}

// With `head`, the call is one of k32_http_open. Its body is then streamed, and its response has a head.
async::Task<Answer> relay(Call &call, const Value &caller) {
    const bool is_open = !call.q("head").empty();
    auto reading = is_open ? read_start(call, number_in(call, "head", abi::request_bytes))
                           : call.read_body(2 * abi::request_bytes);
    K32_CO_TRY(co_await reading);
    const int64_t roots_bytes = is_open ? number_in(call, "skip", int64_t(call.body.size())) : 0;
    const std::string_view message =
        std::string_view(call.body).substr(size_t(std::max<int64_t>(roots_bytes, 0)));
    const size_t head_bytes = net::head_end(message);
    net::RequestHead head;
    const net::Fault fault = net::read_request(message.substr(0, head_bytes), limits::api_header_count, head);
    const int64_t timeout_ms = number_in(call, "timeout", abi::call_timeout_max_ms);
    const int64_t limit = number_in(call, "limit", UINT32_MAX);
    if (fault != net::Fault::none || !proxy::Url(head.target).is_valid || timeout_ms < 0 || limit < 0 ||
        roots_bytes < 0) {
        co_return bad_request(text::egress::malformed);
    }
    Relayed relayed(*call.exchange, message.substr(head_bytes));
    relayed.body_bytes = int64_t(message.size() - head_bytes);
    relayed.most_bytes = uint32_t(limit);
    if (is_open) {
        const net::Framing framing = call.exchange->request.body;
        const bool is_known = framing.kind == net::Framing::Kind::length;
        relayed.body_bytes = is_known ? int64_t(framing.length - call.body.size()) : -1;
        relayed.roots = std::string_view(call.body).substr(0, size_t(roots_bytes));
        relayed.verifies = !call.flag("unverified");
        relayed.wants_head = true;
        relayed.is_stream = call.flag("stream");
    }
    std::string cause;
    const auto result = co_await async::within(call.cluster.loop, is_open ? UINT32_MAX : uint64_t(timeout_ms),
                                               call_for_node(call, caller, head, relayed, cause));
    if (call.exchange->has_begun()) {
        co_return Answer();
    }
    Answer failed(200, "application/octet-stream", "");
    failed.headers.set(names::header_egress_result, decimal(result.value_or(abi::K32_ERR_TIMEOUT)));
    failed.headers.set_or_erase(names::header_egress_cause, cause);
    co_return std::move(failed);
}

async::Task<Answer> handle(Call &call) {
    Value caller;
    const bool is_for_socket = !call.q("host").empty() || !call.q("roots").empty();
    K32_CO_TRY(call.verb == "create" ? find_caller(call, is_for_socket, caller) : method_not_allowed());
    if (is_for_socket) {
        co_return co_await review_socket(call, caller);
    }
    if (!call.q("service").empty() || !call.q("address").empty()) {
        co_return review(call, caller);
    }
    auto serving = call.q("callee").empty() ? relay(call, caller) : review_callee(call, caller);
    co_return co_await serving;
}

} // namespace

void install_gateway(Cluster &cluster, const Value &api_hosts, const Value &api_ports) {
    cluster.gateway = &cluster.add<Gateway>();
    cluster.gateway->api_hosts = api_hosts;
    cluster.gateway->api_ports = api_ports;
    cluster.serve("egress", handle);
}

} // namespace kube32::api::egress
