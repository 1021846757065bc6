// Where the URLs of pods point.
#include "kube32/proxy/service_calls.hpp"

#include "kube32/formats/strings.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages_egress.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/proxy/egress.hpp"
#include "kube32/proxy/paths.hpp"
#include "kube32/proxy/remote_pods.hpp"
#include "kube32/proxy/url.hpp"

#include <algorithm>

namespace kube32::proxy {

namespace {

constexpr uint16_t https_port = 443;
constexpr uint32_t report_start_bytes = 2048;

struct Name {
    std::string_view space;
    std::string_view service;
};

// The Service that a DNS name of the cluster means, seen from a namespace; without a name if it can be none.
Name service_of(std::string_view host, std::string_view space) {
    while (!host.empty() && host.back() == '.') {
        host.remove_suffix(1);
    }
    std::string_view longest;
    for (const std::string_view domain : names::service_domains) {
        const bool ends = host.size() >= domain.size() && host.substr(host.size() - domain.size()) == domain;
        longest = ends && domain.size() > longest.size() ? domain : longest;
    }
    host.remove_suffix(longest.size());
    const size_t dot = std::min(host.find('.'), host.size());
    const std::string_view other = host.substr(std::min(dot + 1, host.size()));
    if (other.find('.') != other.npos) {
        return {};
    }
    return {dot == host.size() ? space : other, host.substr(0, dot)};
}

// The first address of the Services' range.
std::string api_address() {
    std::string address(names::service_cidr.substr(0, names::service_cidr.find('/')));
    address.back() = '1';
    return address;
}

bool is_api_server(std::string_view host, std::string_view space) {
    const Name name = service_of(host, space);
    return (name.space == "default" && name.service == "kubernetes") || host == api_address();
}

// Whether a host is neither a Service nor has the form of one, so that it may be looked up in DNS.
bool is_outside(const RouteTable &table, std::string_view host, std::string_view space) {
    static_assert(names::service_cidr.ends_with(".0.0/16"));
    constexpr std::string_view cluster_ips = names::service_cidr.substr(0, names::service_cidr.rfind("0.0/"));
    host = host.substr(0, host.find_last_not_of('.') + 1);
    const Name name = service_of(host, space);
    return name.space != space && !host.starts_with(cluster_ips) &&
           (name.service.empty() || !table.find(name.space, name.service, 0)) &&
           std::none_of(std::begin(names::service_domains), std::end(names::service_domains),
                        [host](std::string_view domain) { return host.ends_with(domain); });
}

std::string_view trimmed(std::string_view text) {
    while (!text.empty() && (text.front() == ' ' || text.front() == '\t')) {
        text.remove_prefix(1);
    }
    while (!text.empty() && (text.back() == ' ' || text.back() == '\t' || text.back() == '\r')) {
        text.remove_suffix(1);
    }
    return text;
}

// The pod's lines that are headers. `wanted` says which of them go on.
template <class Wanted> Headers read_headers(std::string_view lines, Wanted wanted) {
    Headers found;
    while (!lines.empty()) {
        const size_t end = std::min(lines.find('\n'), lines.size());
        const std::string_view line = lines.substr(0, end);
        lines.remove_prefix(std::min(end + 1, lines.size()));
        const size_t colon = line.find(':');
        if (colon == line.npos) {
            continue;
        }
        const std::string_view name = line.substr(0, colon);
        const std::string_view value = trimmed(line.substr(colon + 1));
        if (net::is_token(name) && net::is_value(value) && wanted(name)) {
            found.emplace_back(name, value);
        }
    }
    return found;
}

// What the host of a call names. A stand-in is a Service or host that acts as a Device where there is none.
enum class Callee : uint8_t { service, device_or_stand_in, device };

// Rules, pages and built-in drivers call nothing but Devices, so their modules need not say so.
Callee callee_of(const Caller &caller, const wasm::ServiceCall &call, std::string_view host) {
    const JsonView component = (*caller.pod)["metadata"]["labels"][names::label_component];
    if (component.is(names::component_page)) {
        // Its Deployment is PAGE, and the Service of its project's rules PAGE-rules.
        const bool is_own_rules =
            host.ends_with("-rules") && caller.name.starts_with(host.substr(0, host.rfind('-') + 1));
        return is_own_rules ? Callee::service : Callee::device;
    }
    if (component.is(names::component_rules)) {
        return Callee::device;
    }
    const auto is_mark = [](std::string_view header) { return net::same_name(header, names::header_device); };
    const bool has_header = !read_headers(call.headers, is_mark).empty();
    const JsonView container = *(*caller.pod)["spec"]["containers"].begin();
    const bool is_built_in_driver = container["image"].text().starts_with(names::image_driver);
    return has_header || is_built_in_driver ? Callee::device_or_stand_in : Callee::service;
}

bool operates_devices(const Caller &caller) {
    const JsonView labels = (*caller.pod)["metadata"]["labels"];
    return labels[names::label_driver] || labels[names::label_rules] ||
           labels[names::label_component].is(names::component_page);
}

// The route to the Device that a host names.
std::optional<ServicePort> device_of(const RouteTable &table, const Url &url, std::string_view space) {
    const Name name = service_of(url.host, space);
    if (name.space.empty() || name.service.empty()) {
        return std::nullopt;
    }
    return table.find_device(name.space, name.service, url.port);
}

// Returns the status, or an error of the pod ABI.
async::Task<int32_t> deliver(PodAnswer answer, Transfer &transfer) {
    transfer.begin(answer.status, answer.length);
    int32_t result = 0;
    if (transfer.wants_head) {
        std::erase_if(answer.headers, [](const auto &header) { return !is_for_clients(header.first); });
        if (answer.length >= 0) {
            answer.headers.emplace_back("Content-Length", decimal(answer.length));
        }
        const std::string head = head_text(answer.status, std::exchange(answer.headers, {}));
        result = co_await transfer.write(as_bytes(head));
    }
    if (result == 0 && answer.body != nullptr) {
        result = co_await pass_body(*answer.body, transfer);
    }
    co_return result < 0 ? result : int32_t(answer.status);
}

} // namespace

bool ServiceCalls::is_for_api_server(const wasm::ServiceCall &call, std::string_view space) {
    return is_api_server(Url(call.url).host, space);
}

async::Task<int32_t> ServiceCalls::ask_api_server(Caller caller, wasm::ServiceCall call, Transfer &transfer,
                                                  uint64_t wait_ms) {
    const Url url(call.url);
    if (url.port != 0 && url.port != https_port) {
        co_return abi::K32_ERR_CONNREFUSED;
    }
    PodRequest request;
    request.method = call.method;
    const int32_t error = co_await read_whole_body(transfer, request.body);
    if (error != 0) {
        co_return error;
    }
    request.headers = read_headers(call.headers, is_for_servers);
    const bool has_own = std::any_of(request.headers.begin(), request.headers.end(), [](const auto &header) {
        return net::same_name(header.first, "authorization");
    });
    if (!has_own && !caller.token.empty()) {
        request.headers.emplace_back("Authorization", "Bearer " + caller.token);
    }
    PodAnswer answer = co_await pass(loop_, api_, request, url.target, false, wait_ms);
    if (!answer.is_answered()) {
        co_return answer.fate == Fate::late ? abi::K32_ERR_TIMEOUT
        : answer.fate == Fate::missed       ? abi::K32_ERR_CONNREFUSED
                                            : abi::K32_ERR_IO;
    }
    const int32_t status = co_await deliver(std::move(answer), transfer);
    co_return status;
}

async::Task<int32_t> ServiceCalls::ask(Caller caller, wasm::ServiceCall call, Transfer &transfer,
                                       uint64_t wait_ms, std::string &cause) {
    const Url url(call.url);
    const Callee callee = table_.has_device_routes() ? callee_of(caller, call, url.host) : Callee::service;
    std::optional<ServicePort> port;
    if (callee != Callee::service) {
        port = device_of(table_, url, caller.space);
    }
    if (!port && callee == Callee::device) {
        co_return abi::K32_ERR_NOENT;
    }
    const bool is_inside =
        port || is_api_server(url.host, caller.space) || !is_outside(table_, url.host, caller.space);
    if (is_inside && transfer.stays_outside) {
        cause = text::egress::inside.text;
        co_return abi::K32_ERR_PERM;
    }
    const bool is_command_for_stand_in =
        !port && callee != Callee::service && !net::same_name(call.method, "GET");
    if (!port && is_api_server(url.host, caller.space)) {
        const int32_t status = co_await ask_api_server(std::move(caller), call, transfer, wait_ms);
        co_return status;
    }
    PodRequest request;
    request.method = call.method;
    request.client = caller.space + "/" + caller.name;
    request.is_exempt = port && port->space == caller.space && operates_devices(caller);
    if (!is_inside) {
        request.target = call.url;
        for (char &letter : request.method) {
            letter = letter >= 'a' ? char(letter - 'a' + 'A') : letter;
        }
        request.headers = read_headers(call.headers, [&transfer](std::string_view header) {
            return is_for_servers(header) || (transfer.wants_head && net::same_name(header, "host"));
        });
        const int32_t status = co_await outside.call(request, caller.pod->uid(), transfer, wait_ms, cause);
        co_return status;
    }
    if (url.is_secure) {
        co_return abi::K32_ERR_NOTSUP;
    }
    if (!path_fault(url.path()).empty()) {
        co_return abi::K32_ERR_INVAL;
    }
    const bool is_address = url.host[0] >= '0' && url.host[0] <= '9';
    const Name name = is_address ? Name{{}, url.host} : service_of(url.host, caller.space);
    if (!port && !name.service.empty()) {
        port = table_.find(name.space, name.service, url.port);
    }
    if (!port) {
        co_return abi::K32_ERR_NOENT;
    }
    const int32_t error = co_await read_whole_body(transfer, request.body);
    if (error != 0) {
        co_return error;
    }
    if (table_.is_restricted(caller.space, (*caller.pod)["metadata"]["labels"])) {
        const int32_t refusal = co_await restrict_backends(api_, *port, request);
        if (refusal != 0) {
            co_return refusal;
        }
    }
    request.target = url.target;
    request.near_first = true;
    request.headers = read_headers(call.headers, [](std::string_view header) {
        return std::any_of(std::begin(names::headers_of_a_call), std::end(names::headers_of_a_call),
                           [header](std::string_view one) { return net::same_name(one, header); });
    });
    std::string chain(call.chain);
    chain += chain.empty() ? "" : ",";
    request.headers.emplace_back(names::header_chain, chain + request.client);
    // It ends a little before the call does, so that the pod learns that nobody has seen its request.
    const uint64_t margin_ms = 2 * limits::proxy_hold_retry_ms;
    const uint64_t until_ms = loop_.now_ms() + (wait_ms > margin_ms ? wait_ms - margin_ms : 0);
    if (is_command_for_stand_in) {
        const bool is_stand_in = co_await acts_as_device(*port, request, until_ms);
        if (!is_stand_in) {
            co_return abi::K32_ERR_NOENT;
        }
    }
    PodAnswer answer = co_await forwarder_.send(std::move(*port), request, until_ms);
    switch (answer.fate) {
    case Fate::answered:
        break;
    case Fate::soon:
        answer = in_its_place(abi::frozen);
        break;
    case Fate::late:
        co_return abi::K32_ERR_TIMEOUT;
    case Fate::lost:
        co_return abi::K32_ERR_IO;
    default:
        co_return abi::K32_ERR_NOENT;
    }
    if (answer.status == abi::loop.status) {
        co_return abi::K32_ERR_LOOP;
    }
    const int32_t status = co_await deliver(std::move(answer), transfer);
    co_return status;
}

// Whether the response to GET / begins like a Device's report.
async::Task<bool> ServiceCalls::acts_as_device(const ServicePort &port, const PodRequest &command,
                                               uint64_t until_ms) {
    const PodRequest query{"GET", "/", command.headers, {}, command.client, command.only, true};
    PodAnswer answer = co_await forwarder_.send(port, query, until_ms);
    std::string start;
    WholeTransfer transfer({}, report_start_bytes, start);
    co_await deliver(std::move(answer), transfer);
    co_return contains(start, "\"ok\"") && (contains(start, "\"readings\"") || contains(start, "\"error\""));
}

} // namespace kube32::proxy
