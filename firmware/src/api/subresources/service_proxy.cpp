// services/proxy: sends each request to one of the Service's ready pods, in turn. Another pod is tried only
// if the first has not seen the request. While a pod is frozen or migrates, the request is held.
#include "proxy.hpp"
#include "workload_handlers.hpp"

#include "kube32/api/computed/facts.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_workloads.hpp"

namespace kube32::api {

namespace {

struct ServiceTarget {
    Failure resolve(const Call &call) {
        std::string_view scheme, port;
        const bool is_split = split_proxy_name(call.name, scheme, name, port);
        if (is_split && scheme == "https") {
            return bad_request(say(text::answers::proxy_https, call.name));
        }
        if (!is_split || name.empty() || (!scheme.empty() && scheme != "http")) {
            return bad_request(say(text::workloads::service_request, call.name));
        }
        const Value service = call.cluster.get(Kind::Service, call.ns, name);
        if (!service) {
            return not_found(resource_of(Kind::Service), name);
        }
        const Value &ports = service.at("spec.ports");
        if (is_digits(port)) {
            port = first_chars(port, 6);
            const Value &found = ports.find("port", parse_integer(port).value_or(0));
            port_name = found.str("name");
            return found ? Failure() : unavailable(say(text::workloads::service_port, port, name));
        }
        port_name = port.empty() ? ports.item(0).str("name") : port;
        return {};
    }

    // Lists the ready pods, starting with the one whose turn it is.
    void choose_pods(const Call &call) {
        const Value service = call.cluster.get(Kind::Service, call.ns, name);
        pods = Value();
        expects_pod = false;
        for (const PodFacts &pod : pods_of_service(call.cluster, service)) {
            if (pod.takes_requests(service) && pod.target_ports(service).find("name", port_name)) {
                pods.push(pod.name);
            } else {
                expects_pod |= pod.is_held_up;
            }
        }
        if (pods.size() > 1) {
            Value &next = call.cluster.forwarding->turns.edit(key_of(service));
            const size_t turn = size_t(next.integer()) % pods.size();
            next = Value(turn + 1);
            for (size_t i = 0; i < turn; i++) {
                pods.push(pods.item(0));
                pods.erase_item(0);
            }
        }
    }

    Failure refusal(bool was_held) const {
        return unavailable(
            say(expects_pod && !was_held ? text::answers::service_busy : text::routes::no_endpoints, name),
            expects_pod || pods ? uint32_t(limits::pod_retry_after_s) : 0);
    }

    std::string_view name;
    std::string port_name;
    Value pods;
    bool expects_pod = false; // one will take requests soon
};

} // namespace

async::Task<Answer> service_proxy(Call &call) {
    ServiceTarget service;
    K32_CO_TRY(service.resolve(call));
    K32_CO_TRY(co_await call.read_body(size_t(limits::pod_request_body_bytes)));
    ProxiedRequest request(call);
    while (true) {
        service.choose_pods(call);
        for (const Value &pod : service.pods) {
            co_await request.send_to_pod(pod.str());
            if (!request.was_refused()) {
                Answer relayed = co_await request.relay();
                co_return relayed;
            }
            service.expects_pod |= request.is_worth_holding();
            co_await request.discard(0);
        }
        if (!service.expects_pod || !request.hold()) {
            co_return service.refusal(request.was_held());
        }
        co_await call.cluster.loop.sleep(limits::proxy_hold_retry_ms);
    }
}

} // namespace kube32::api
