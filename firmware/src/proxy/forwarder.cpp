// Which pod of a Service gets a request, and when.
#include "kube32/proxy/forwarder.hpp"

#include "../net/work_ticket.hpp"

#include "kube32/base/sort.hpp"
#include "kube32/base/words.hpp"
#include "kube32/formats/crc32.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"

#include <algorithm>

namespace kube32::proxy {

namespace {

// A pod does much of a request's work after the head of its response, so the claim lasts until the body ends.
struct ClaimedBody final : Body {
    async::Task<int32_t> read(MutableBytes into) override { return body->read(into); }

    net::WorkTicket ticket;
    std::unique_ptr<Body> body;
};

} // namespace

// A request's place among those that wait.
class Forwarder::Place {
  public:
    Place(Forwarder &owner, std::string service, size_t bytes)
        : owner_(owner), held_{std::move(service), bytes} {
        owner_.held_.push_back(&held_);
        owner_.held_before_++;
    }
    ~Place() { owner_.held_.erase(std::find(owner_.held_.begin(), owner_.held_.end(), &held_)); }
    Place(const Place &) = delete;
    Place &operator=(const Place &) = delete;

  private:
    Forwarder &owner_;
    const Held held_;
};

// One Service may have fewer than all, so that others have room too.
bool Forwarder::has_room(const std::string &service, size_t bytes) const {
    uint64_t requests = 0;
    uint64_t size = bytes;
    uint64_t size_in_all = bytes;
    for (const Held *held : held_) {
        const bool is_same = held->service == service;
        requests += is_same;
        size += is_same ? held->bytes : 0;
        size_in_all += held->bytes;
    }
    return requests < limits::proxy_held_requests && size <= limits::proxy_held_bytes &&
           held_.size() < limits::proxy_held_requests_in_all &&
           size_in_all <= limits::proxy_held_bytes_in_all;
}

async::Task<PodAnswer> Forwarder::send(ServicePort port, const PodRequest &request, uint64_t until_ms) {
    PodAnswer answer = co_await try_each(port, request, false);
    const std::string service = port.space + "/" + port.service;
    if (answer.fate != Fate::soon || !has_room(service, request.body.size())) {
        co_return answer;
    }
    const Place place(*this, service, request.body.size());
    const uint64_t since_ms = loop_.now_ms();
    until_ms = std::min(until_ms, since_ms + limits::proxy_hold_ms);
    while (answer.fate == Fate::soon && loop_.now_ms() < until_ms) {
        co_await loop_.sleep(uint32_t(limits::proxy_hold_retry_ms));
        // Its first claim on the heap expires, although all its work is still to come.
        const bool has_claims = limits::tls_full_records == 0;
        const bool has_expired = has_claims && loop_.now_ms() - since_ms >= net::WorkTicket::claim_ms;
        auto claimed = has_expired ? std::make_unique<ClaimedBody>() : nullptr;
        if (has_expired && !claimed->ticket.take(loop_, net::WorkTicket::request_bytes)) {
            co_await claimed->ticket.wait(loop_);
        }
        const std::optional<ServicePort> now =
            port.is_pod() ? port : table_.find(port.space, port.service, port.port);
        // A request that waits for a driver must not go to a workload that takes over its Service.
        if (!now || (port.is_device && !now->is_device)) {
            answer = PodAnswer();
            answer.fate = Fate::no_port;
            answer.cause = words(text::routes::no_port, port.space, port.service, unsigned(port.port));
            co_return answer;
        }
        answer = co_await try_each(*now, request, true);
        if (has_expired && answer.is_answered() && answer.body != nullptr) {
            claimed->body = std::move(answer.body);
            answer.body = std::move(claimed);
        }
    }
    co_return answer;
}

// Asks each pod until one answers. A request that has waited meets others that have, so a busy pod is worth
// waiting for, too.
async::Task<PodAnswer> Forwarder::try_each(const ServicePort &port, const PodRequest &request,
                                           bool has_waited) {
    Fate fate = port.waits ? Fate::soon : Fate::missed;
    // The table may be from a time when a Device's driver on this node was not Ready, such as a safe boot.
    if (port.is_device && port.endpoints.empty() && !request.only &&
        (request.is_exempt || !table_.has_ingress_policy(port.space))) {
        std::string_view device = port.service;
        consume(device, names::device_route_prefix);
        const std::string driver = std::string(device) + "-driver";
        PodAnswer answer = co_await local_.call(port.space, driver, request);
        if (answer.is_answered() || answer.fate == Fate::lost || answer.fate == Fate::late) {
            co_return answer;
        }
    }
    for (const Endpoint &endpoint : in_turn(port, request)) {
        if (request.only && std::count(request.only->begin(), request.only->end(), endpoint.pod) == 0) {
            continue;
        }
        PodAnswer answer = co_await ask(port.space, endpoint, request);
        if (answer.is_answered() || answer.fate == Fate::lost || answer.fate == Fate::late) {
            co_return answer;
        }
        const bool is_soon = answer.fate == Fate::soon || (has_waited && answer.fate == Fate::busy);
        fate = is_soon ? Fate::soon : fate;
        if (port.is_pod()) { // it says itself why
            answer.fate = is_soon ? Fate::soon : answer.fate;
            co_return answer;
        }
    }
    PodAnswer none;
    none.fate = fate;
    co_return none;
}

async::Task<PodAnswer> Forwarder::ask(const std::string &space, const Endpoint &endpoint,
                                      const PodRequest &request) {
    if (endpoint.node.empty() || endpoint.node == node_) {
        const std::string pod(request.is_exempt ? before_first(endpoint.pod, ':') : endpoint.pod);
        PodAnswer answer = co_await local_.call(space, pod, request);
        if (answer.fate != Fate::elsewhere) {
            co_return answer;
        }
        // It has moved away since the table was made, or ingress rules apply. The API server handles both.
    }
    PodAnswer answer = co_await remote_.call(space, endpoint.pod, request);
    co_return answer;
}

std::vector<Endpoint> Forwarder::in_turn(const ServicePort &port, const PodRequest &request) {
    std::vector<Endpoint> order = port.endpoints;
    if (order.size() < 2) {
        return order;
    }
    if (port.is_sticky) { // every node finds the same order, and a pod that goes moves only its own clients
        const auto place = [&request](const Endpoint &endpoint) {
            const std::string pair = request.client + " " + endpoint.pod;
            return crc32(as_bytes(pair));
        };
        heap_sort(order, [&place](const Endpoint &a, const Endpoint &b) { return place(a) < place(b); });
        return order;
    }
    std::string key = port.space + "/" + port.service + ":";
    Field(unsigned(port.port)).append_to(key);
    const size_t turn = turns_[key]++ % order.size();
    std::rotate(order.begin(), order.begin() + ptrdiff_t(turn), order.end());
    if (request.near_first) {
        std::stable_partition(order.begin(), order.end(),
                              [this](const Endpoint &endpoint) { return endpoint.node == node_; });
    }
    return order;
}

} // namespace kube32::proxy
