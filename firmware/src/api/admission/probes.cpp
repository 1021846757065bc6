// Validates probes and lifecycle handlers.
#include "checks.hpp"

namespace kube32::api {
namespace {

void check_http_action(const Cursor &action) {
    action["path"].check_set();
    check_port_reference(action["port"]);
    action["scheme"].check_one_of("HTTP HTTPS");
    for (const Cursor &header : action.each("httpHeaders")) {
        header["name"].check_if_set(syntax::header_name);
    }
}

void check_handler(const Cursor &handler) {
    if (!handler.exists()) {
        return;
    }
    std::string_view first;
    for (const std::string_view type : admission::probe_handlers) {
        if (handler->has(type) && first.empty()) {
            first = type;
        } else if (handler->has(type)) {
            handler[type].forbidden(validation::handler_many);
        }
    }
    if (first.empty()) {
        handler.required(validation::handler_none);
    } else if (first == "httpGet") {
        check_http_action(handler[first]);
    } else if (first == "tcpSocket") {
        check_port_reference(handler["tcpSocket.port"]);
    }
}

void check_probe(const Cursor &probe, bool is_readiness) {
    check_handler(probe);
    for (const std::string_view count : admission::probe_counts) {
        probe[count].check_not_negative();
    }
    const Cursor grace = probe["terminationGracePeriodSeconds"], successes = probe["successThreshold"];
    if (is_readiness && grace.exists()) {
        grace.invalid(validation::readiness_grace);
    } else {
        grace.check_positive();
    }
    if (!is_readiness && successes->integer(1) != 1) {
        successes.invalid(validation::must_be_1);
    }
}

} // namespace

void check_port_reference(const Cursor &port) {
    if (port->is_string()) {
        port.check(syntax::port_name, port->str());
    } else {
        port.check_between(1, highest_port);
    }
}

void check_probes(const Cursor &container) {
    for (const std::string_view type : admission::probes) {
        if (const Cursor probe = container[type]; probe.exists()) {
            check_probe(probe, type == "readinessProbe");
        }
    }
    check_handler(container["lifecycle.postStart"]);
    check_handler(container["lifecycle.preStop"]);
}

} // namespace kube32::api
