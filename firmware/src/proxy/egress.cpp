// Requests to /apis/kube32.io/v1/egress.
#include "kube32/proxy/egress.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/abi.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/platform/files.hpp"

namespace kube32::proxy {

namespace {

constexpr uint64_t clock_slack_ms = 5; // the gateway counts the same timeout on its own clock

std::string egress_path(const PodRequest &request) {
    return std::string(names::path_egress) + "?pod=" + request.client;
}

int32_t gateway_error(uint32_t status) {
    return status == 403 ? abi::K32_ERR_PERM : status == 400 ? abi::K32_ERR_INVAL : abi::K32_ERR_HOSTUNREACH;
}

// Empty if memory is short.
std::string as_message(const PodRequest &request) {
    std::string message;
    for (const char c : request.method) {
        message += c >= 'a' ? char(c - 32) : c;
    }
    message.append(" ").append(request.target).append(" HTTP/1.1\r\n");
    for (const auto &[name, value] : request.headers) {
        message.append(name).append(": ").append(value).append(net::line_end);
    }
    message += net::line_end;
    return memory::has_room_for(message, request.body.size()) ? std::move(message.append(request.body))
                                                              : std::string();
}

} // namespace

async::Task<int32_t> call_outside(client::Api &api, const PodRequest &request, uint64_t wait_ms,
                                  uint32_t capacity, std::string &body) {
    std::string message = as_message(request);
    if (message.empty()) {
        co_return abi::K32_ERR_NOMEM;
    }
    const std::string path =
        egress_path(request) + "&timeout=" + decimal(int64_t(wait_ms)) + "&limit=" + decimal(capacity);
    net::Client::Request call;
    call.method = "POST";
    call.target = path;
    call.type = "message/http";
    call.body = message;
    const uint64_t began_ms = platform::monotonic_ns() / 1000000;
    auto response = co_await api.pass(call, true);
    if (!response) {
        co_return response.error().kind() == ErrorKind::cut ? abi::K32_ERR_IO : abi::K32_ERR_HOSTUNREACH;
    }
    const auto result = parse_integer(response->head.headers.find(names::header_egress_result).value_or(""));
    if (!result) {
        co_return gateway_error(response->head.status);
    }
    if (*result < 0) {
        body = response->head.headers.find(names::header_egress_cause).value_or("");
        co_return int32_t(*result);
    }
    const bool is_whole = co_await response->read_all(body, size_t(capacity) + 1);
    if (is_whole) {
        co_return int32_t(*result);
    }
    body.clear();
    // Once the gateway has sent the status, it can report a timeout only by cutting the body short.
    const bool is_late = platform::monotonic_ns() / 1000000 - began_ms + clock_slack_ms >= wait_ms;
    co_return is_late ? abi::K32_ERR_TIMEOUT : abi::K32_ERR_IO;
}

async::Task<int32_t> restrict_backends(client::Api &api, const ServicePort &port, PodRequest &request) {
    std::string path =
        egress_path(request) + "&service=" + port.space + "/" + port.service + "&port=" + decimal(port.port);
    const client::Answer verdict = co_await api.ask("POST", std::move(path), {}, {});
    if (!verdict.ok() || verdict.object == nullptr) {
        co_return gateway_error(verdict.status);
    }
    request.only.emplace();
    for (const JsonView pod : (*verdict.object)["pods"]) {
        request.only->push_back(pod.text());
    }
    co_return (*verdict.object)["allowed"].is("true") ? 0 : int32_t(abi::K32_ERR_PERM);
}

} // namespace kube32::proxy
