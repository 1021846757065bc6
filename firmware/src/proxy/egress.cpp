// Requests to /apis/kube32.io/v1/egress.
#include "kube32/proxy/egress.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/abi.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/net/serial_link.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/proxy/url.hpp"

#include <algorithm>
#include <array>

namespace kube32::proxy {

namespace {

constexpr uint64_t clock_slack_ms = 5; // the gateway counts the same timeout on its own clock

std::string egress_path(const PodRequest &request) {
    return std::string(names::path_egress) + "?pod=" + request.client;
}

int32_t gateway_error(uint32_t status) {
    return status == 403 ? abi::K32_ERR_PERM : status == 400 ? abi::K32_ERR_INVAL : abi::K32_ERR_HOSTUNREACH;
}

// The body of a request to the gateway: the pod's roots, the head of its request, and its body.
class Message final : public net::BodySource {
  public:
    explicit Message(Transfer &transfer) : transfer_(transfer) {}

    // False if memory is short.
    bool begin(const PodRequest &request) {
        size_t size = transfer_.roots.size() + request.method.size() + request.target.size() + 16;
        for (const auto &[name, value] : request.headers) {
            size += name.size() + value.size() + 4;
        }
        if (!memory::has_room_for(start_, size)) {
            return false;
        }
        start_.append(transfer_.roots).append(request.method).append(" ").append(request.target);
        start_.append(" HTTP/1.1\r\n");
        for (const auto &[name, value] : request.headers) {
            start_.append(name).append(": ").append(value).append(net::line_end);
        }
        start_ += net::line_end;
        return true;
    }
    size_t start_bytes() const { return start_.size(); }

    async::Task<int32_t> read(MutableBytes into) override {
        if (start_.empty()) {
            const int32_t got = co_await transfer_.read(into);
            co_return got;
        }
        const size_t count = start_.copy(reinterpret_cast<char *>(into.data()), into.size());
        start_ = start_.substr(count);
        co_return int32_t(count);
    }

  private:
    Transfer &transfer_;
    std::string start_;
};

std::string gateway_path(const PodRequest &request, const Transfer &transfer, size_t start_bytes,
                         uint64_t wait_ms) {
    const uint64_t timeout_ms = transfer.wants_head ? abi::call_timeout_max_ms : wait_ms;
    std::string path = egress_path(request) + "&timeout=" + decimal(int64_t(timeout_ms));
    path.append("&limit=").append(decimal(transfer.most_bytes));
    if (transfer.wants_head) {
        path.append("&head=").append(decimal(int64_t(start_bytes)));
        path.append("&skip=").append(decimal(int64_t(transfer.roots.size())));
        path.append(transfer.is_stream ? "&stream=true" : "")
            .append(transfer.verifies ? "" : "&unverified=true");
    }
    return path;
}

async::Task<int32_t> call_through_gateway(client::Api &api, const PodRequest &request, Transfer &transfer,
                                          uint64_t wait_ms, std::string &cause) {
    Message message(transfer);
    if (!message.begin(request)) {
        co_return abi::K32_ERR_NOMEM;
    }
    const std::string path = gateway_path(request, transfer, message.start_bytes(), wait_ms);
    net::Client::Request call;
    call.method = "POST";
    call.target = path;
    call.type = "message/http";
    call.source = &message;
    if (transfer.body_bytes >= 0) {
        call.source_bytes = message.start_bytes() + uint64_t(transfer.body_bytes);
    }
    const uint64_t began_ms = platform::monotonic_ns() / 1000000;
    auto response = co_await api.pass(call, true);
    if (!response) {
        co_return response.error().kind() == ErrorKind::cut ? abi::K32_ERR_IO : abi::K32_ERR_HOSTUNREACH;
    }
    const net::Headers &headers = response->head.headers;
    const auto status = parse_integer(headers.find(names::header_egress_result).value_or(""));
    if (!status) {
        co_return gateway_error(response->head.status);
    }
    if (*status < 0) {
        cause = headers.find(names::header_egress_cause).value_or("");
        co_return int32_t(*status);
    }
    transfer.begin(uint32_t(*status), -1);
    const int32_t result = co_await pass_body(*response, transfer);
    // Once the gateway has sent the status, it can report a timeout only by cutting the body short.
    const bool is_late = platform::monotonic_ns() / 1000000 - began_ms + clock_slack_ms >= wait_ms;
    if (result == abi::K32_ERR_IO && is_late && !transfer.wants_head) {
        co_return abi::K32_ERR_TIMEOUT;
    }
    co_return result < 0 ? result : int32_t(*status);
}

} // namespace

async::Task<int32_t> OutsideCalls::approve(const PodRequest &request, std::string uid, uint64_t wait_ms,
                                           Destination &to, std::string &cause) {
    const Url url(request.target);
    const std::string query = "&callee=" + url.host + "&port=" + decimal(url.effective_port());
    const std::string key = std::move(uid) + query;
    const bool is_known = std::ranges::count(approved_, key, &Approved::key) != 0;
    const uint64_t review_ms = is_known ? std::min<uint64_t>(abi::call_review_ms, wait_ms / 2) : wait_ms;
    auto asking = api_.ask("POST", egress_path(request) + query, {}, {});
    const auto answered = co_await async::within(loop_, review_ms, std::move(asking));
    const client::Answer answer = answered.value_or(client::Answer());
    if (const auto known = std::ranges::find(approved_, key, &Approved::key); known != approved_.end()) {
        to = std::move(known->to);
        approved_.erase(known);
    }
    if (answer.is_final()) {
        to = {};
        co_return gateway_error(answer.status);
    }
    if (answer.ok() && answer.object != nullptr) {
        const JsonView verdict = answer.object->whole();
        to = {verdict["address"].text(), url.effective_port(), verdict["roots"].text()};
        if (to.address.empty()) {
            cause = verdict["cause"].text();
            co_return verdict["error"] ? int32_t(verdict["error"].number()) : 0;
        }
    }
    if (to.address.empty()) {
        co_return answered ? abi::K32_ERR_HOSTUNREACH : abi::K32_ERR_TIMEOUT;
    }
    if (approved_.size() == abi::call_destinations) {
        approved_.erase(approved_.begin());
    }
    if (memory::has_room(memory::Work::grows, to.roots.size())) {
        approved_.push_back({key, to});
    }
    co_return 0;
}

async::Task<int32_t> OutsideCalls::call(const PodRequest &request, std::string uid, Transfer &transfer,
                                        uint64_t wait_ms, std::string &cause) {
    if (limits::node_tls_sessions != 0 && has_tls && net::SerialLink::current() == nullptr) {
        Destination to;
        const int32_t refusal = co_await approve(request, std::move(uid), wait_ms, to, cause);
        if (refusal != 0) {
            co_return refusal;
        }
        if (!to.address.empty()) {
            Outbound outbound(loop_, slots_, transfer);
            const int32_t status = co_await outbound.run(request, to, cause);
            co_return status;
        }
    }
    const int32_t status = co_await call_through_gateway(api_, request, transfer, wait_ms, cause);
    co_return status;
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
