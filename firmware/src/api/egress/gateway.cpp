// POST /apis/kube32.io/v1/egress, as in api/subresources/egress.py.
//
// A board has no flags, so the allowed ranges and the private roots come from a ConfigMap.
#include "gateway.hpp"

#include "kube32/api/formats/devices.hpp"
#include "kube32/api/formats/needs.hpp"
#include "kube32/base/node_log.hpp"
#include "kube32/generated/messages_egress.hpp"
#include "kube32/generated/messages_sockets.hpp"
#include "kube32/generated/messages_tls.hpp"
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

constexpr int most_calls = 2; // each takes a socket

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

// One call to the outside. Functions return 0 or an error of the pod ABI.
class Outbound {
  public:
    Outbound(Call &call, const Value &caller, const net::RequestHead &head)
        : call_(call), caller_(caller), head_(head), url_(head.target) {
        call.cluster.gateway->calls++;
    }
    ~Outbound() { call_.cluster.gateway->calls--; }
    bool is_valid() const { return url_.is_valid; }
    // Of an error, if its number does not tell.
    const std::string &cause() const { return cause_; }

    // Streams at most `left` bytes of the response to the node.
    async::Task<int32_t> run(std::string_view body, uint64_t left) {
        if (call_.cluster.gateway->calls > most_calls) {
            co_return abi::K32_ERR_BUSY;
        }
        int32_t refusal = 0;
#ifdef __linux__
        refusal = co_await ask_for_mock();
#endif
        if (refusal == 0 && !is_mocked_) {
            const auto address = co_await net::resolve(call_.cluster.loop, url_.host);
            refusal = address ? prepare(*address) : abi::K32_ERR_NOENT;
        }
        if (refusal != 0) {
            co_return refusal;
        }
        net::Client client(call_.cluster.loop, place_);
        auto response = co_await client.ask(request(body));
        if (!response) {
            const int32_t error = result_of(response.error());
            if (error == abi::K32_ERR_CERT) {
                cause_ = response.error().text();
            }
            co_return error;
        }
        net::Exchange &node = *call_.exchange;
        node.begin(200);
        node.header(names::header_egress_result, decimal(response->head.status));
        node.body_in_pieces();
        std::array<uint8_t, 1024> piece;
        for (int32_t got = 1; got > 0 && left > 0; left -= uint64_t(got)) {
            got = co_await response->read(
                std::span(piece).first(size_t(std::min<uint64_t>(left, piece.size()))));
            const bool is_passed = got >= 0 && co_await node.write(Bytes(piece).first(size_t(got)));
            if (!is_passed) {
                co_return abi::K32_ERR_IO;
            }
        }
        co_await node.end();
        co_return 0;
    }

  private:
#ifdef __linux__
    // Under `kube32-cli test`, its server takes the place of the mocked hosts.
    async::Task<int32_t> ask_for_mock() {
        const auto mocks = mock_server();
        if (!mocks) {
            co_return 0;
        }
        net::Client client(call_.cluster.loop, *mocks);
        const std::string path = "/" + url_.host;
        net::Client::Request question;
        question.target = path;
        const auto verdict = co_await client.ask(question);
        if (!verdict) {
            co_return abi::K32_ERR_HOSTUNREACH;
        }
        if (verdict->head.status == 404) {
            co_return 0;
        }
        if (verdict->head.status != 200) {
            cause_ = "the test has no mock for this host";
            co_return abi::K32_ERR_PERM;
        }
        is_mocked_ = true;
        place_ = *mocks;
        co_return 0;
    }
#endif

    // The address that is checked is the one that is connected to.
    int32_t prepare(uint32_t address) {
        char dotted[16] = "";
        inet_ntop(AF_INET, &address, dotted, sizeof dotted);
        place_.host = dotted;
        place_.is_outside = true;
        place_.port = url_.port != 0 ? url_.port : url_.is_secure ? 443 : 80;
        const Value verdict = review_address(call_, caller_, place_.host, place_.port);
        if (!verdict["allowed"]) {
            cause_ = text::egress::policy.text;
            return abi::K32_ERR_PERM;
        }
        const Value settings = settings_of(call_.cluster);
        if (is_protected(place_.host, settings["allow"].str(), bool(verdict["node"]))) {
            cause_ = say(text::egress::guarded, allow_setting);
            log_denial(call_, place_.host, place_.port, cause_);
            return abi::K32_ERR_PERM;
        }
        return url_.is_secure ? trust(settings["ca.crt"].str()) : 0;
    }

    int32_t trust(std::string_view roots) {
        if (check_memory(net::outside_session_bytes(roots))) {
            return abi::K32_ERR_NOMEM;
        }
        auto made = net::Tls::for_outside(
            {.roots = roots, .uses_public_roots = true, .remedy = text::tls::cluster_root.text});
        if (!made) {
            return abi::K32_ERR_NOMEM;
        }
        tls_ = std::move(*made);
        place_.tls = tls_.get();
        place_.server_name = url_.host;
        return 0;
    }

    net::Client::Request request(std::string_view body) {
        for (const net::Header &header : head_.headers) {
            if (proxy::is_for_servers(header.name)) {
                headers_.push_back(header);
            }
        }
        if (body.empty() && WordList("POST PUT PATCH").has(head_.method)) {
            headers_.push_back({"Content-Length", "0"});
        }
        return {.method = head_.method,
                .target = is_mocked_ ? std::string_view(head_.target) : std::string_view(url_.target),
                .headers = headers_,
                .body = body,
                .host = url_.authority};
    }

    static int32_t result_of(const Error &error) {
        switch (error.cause()) {
        case ErrorCause::untrusted_certificate:
            return abi::K32_ERR_CERT;
        case ErrorCause::tls:
            return abi::K32_ERR_TLS;
        case ErrorCause::connection_refused:
            return abi::K32_ERR_CONNREFUSED;
        default:
            return error.kind() == ErrorKind::cut ? abi::K32_ERR_IO : abi::K32_ERR_HOSTUNREACH;
        }
    }

    Call &call_;
    const Value &caller_;
    const net::RequestHead &head_;
    const proxy::Url url_;
    std::unique_ptr<net::Tls> tls_;
    net::Place place_;
    std::vector<net::Header> headers_;
    std::string cause_;
    bool is_mocked_ = false;
};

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
    K32_CO_TRY(co_await call.read_body(2 * abi::request_bytes));
    const std::string_view message = call.body;
    const size_t head_bytes = net::head_end(message);
    net::RequestHead head;
    const net::Fault fault = net::read_request(message.substr(0, head_bytes), limits::api_header_count, head);
    const int64_t timeout_ms = number_in(call, "timeout", abi::call_timeout_max_ms);
    const int64_t limit = number_in(call, "limit", UINT32_MAX);
    Outbound outbound(call, caller, head);
    if (fault != net::Fault::none || !outbound.is_valid() || timeout_ms < 0 || limit < 0) {
        co_return bad_request(text::egress::malformed);
    }
    const auto result = co_await async::within(call.cluster.loop, uint64_t(timeout_ms),
                                               outbound.run(message.substr(head_bytes), uint64_t(limit) + 1));
    if (call.exchange->has_begun()) {
        co_return Answer();
    }
    Answer failed(200, "application/octet-stream", "");
    failed.headers.set(names::header_egress_result, decimal(result.value_or(abi::K32_ERR_TIMEOUT)));
    failed.headers.set_or_erase(names::header_egress_cause, outbound.cause());
    co_return std::move(failed);
}

} // namespace

void install_gateway(Cluster &cluster, const Value &api_hosts, const Value &api_ports) {
    cluster.gateway = &cluster.add<Gateway>();
    cluster.gateway->api_hosts = api_hosts;
    cluster.gateway->api_ports = api_ports;
    cluster.serve("egress", handle);
}

} // namespace kube32::api::egress
