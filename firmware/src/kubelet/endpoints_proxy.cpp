// Requests for pods that the API server passes on.
#include "endpoints.hpp"

#include "query.hpp"
#include "words.hpp"

#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/proxy/generation.hpp"
#include "kube32/proxy/listeners.hpp"

#include <algorithm>

namespace kube32::kubelet {

bool Endpoints::refuses_as_superseded(net::Exchange &exchange) {
    if (proxy::admits(least_generation_, exchange.request.headers.find(names::header_generation))) {
        return false;
    }
    exchange.begin(503);
    exchange.header(names::header_not_delivered, "true");
    exchange.header(names::header_generation, decimal(int64_t(least_generation_)));
    exchange.body_of(0);
    return true;
}

async::Task<void> Endpoints::proxy(net::Exchange &exchange, std::string_view rest) {
    const std::string_view path = rest.substr(0, rest.find('?'));
    const size_t first = std::min(path.find('/'), path.size());
    const size_t second = std::min(path.find('/', std::min(first + 1, path.size())), path.size());
    const std::string space = net::unescaped(path.substr(0, first)).value_or("");
    const std::string name =
        net::unescaped(path.substr(std::min(first + 1, path.size()), second - std::min(first + 1, second)))
            .value_or("");
    const PodPtr pod = registry_.find(space, name);
    if (pod == nullptr) {
        exchange.begin(404);
        exchange.header(names::header_not_here, "true"); // a pod may answer 404 itself
        co_await refuse(exchange, "NotFound",
                        words(text::answers::pod_not_found, space, name, node_.facts.name));
        co_return;
    }
    const size_t header_count =
        exchange.request.headers.size() - exchange.request.headers.find(names::header_generation).has_value();
    if (header_count > limits::pod_request_headers) {
        co_await refuse(exchange, "HeadersTooLarge",
                        words(text::answers::headers_too_many, header_count,
                              static_cast<unsigned long long>(limits::pod_request_headers)));
        co_return;
    }
    proxy::PodRequest request;
    request.method = exchange.request.method;
    request.target = rest.substr(second);
    if (request.target.substr(0, 1) != "/") {
        request.target.insert(request.target.begin(), '/');
    }
    for (const net::Header &header : exchange.request.headers) {
        if (!proxy::is_framing(header.name) && !net::same_name(header.name, "authorization") &&
            !net::same_name(header.name, names::header_generation)) {
            request.headers.emplace_back(header.name, header.value);
        }
    }
    const net::Exchange::Got got = co_await exchange.read_all(request.body, limits::pod_request_body_bytes);
    if (got == net::Exchange::Got::too_large) {
        co_await refuse(exchange, "RequestEntityTooLarge",
                        words(text::answers::body_too_large,
                              static_cast<unsigned long long>(exchange.request.body.length),
                              static_cast<unsigned long long>(limits::pod_request_body_bytes)));
        co_return;
    }
    if (got == net::Exchange::Got::no_room) {
        co_await refuse_for_memory(exchange);
        co_return;
    }
    if (got != net::Exchange::Got::whole) {
        co_return;
    }
    // Nothing may suspend between this check and the pod's queue.
    if (refuses_as_superseded(exchange)) {
        co_await exchange.end();
    } else {
        co_await answer(exchange, pod, std::move(request));
    }
}

async::Task<void> Endpoints::answer(net::Exchange &exchange, PodPtr pod, proxy::PodRequest request) {
    proxy::PodAnswer found = co_await pods_.ask(pod, request);
    // A proxy in front may hold the request and deliver it again on these marks: the pod saw nothing of it.
    proxy::Headers marks;
    if (!found.is_answered()) {
        marks.emplace_back(names::header_not_delivered, "true");
    }
    if (found.fate == proxy::Fate::soon) {
        marks.emplace_back(names::header_frozen, pod->uid());
    }
    co_await proxy::pass_on(node_.loop, std::move(found), exchange, std::move(marks));
}

} // namespace kube32::kubelet
