// Warns of settings for a pod's sockets that cannot work.
#include "checks.hpp"

#include "kube32/api/formats/needs.hpp"
#include "kube32/api/formats/sockets.hpp"
#include "kube32/generated/messages_sockets.hpp"

namespace kube32::api {
namespace {

void add_idle_annotation(std::string_view name, Arg why, Value &found) {
    found.push(say(text::warnings::no_effect, cat("annotation ", name), why));
}

void add_malformed_entries(std::string_view rest, Value &found) {
    constexpr size_t shown_entries = 8, shown_bytes = 64;
    size_t count = 0;
    for (std::string entry; count < shown_entries && sockets::next_entry(rest, entry);) {
        if (sockets::is_destination(entry)) {
            continue;
        }
        for (char &c : entry) {
            c = uint8_t(c) < '!' || uint8_t(c) > '~' ? '?' : c;
        }
        found.push(say(text::sockets::bad_entry, std::string_view(entry).substr(0, shown_bytes)));
        count++;
    }
}

bool is_port_number(std::string_view text) {
    constexpr size_t most_digits = 5;
    const int64_t number = parse_integer(text).value_or(0);
    return text.size() <= most_digits && number > 0 && number <= highest_port;
}

void add_container_warnings(const Value &container, Value &found) {
    const Value requested = container_requests(container);
    for (const std::string_view resource : {names::resource_sockets, names::resource_tls_sessions}) {
        if (requested[resource] && !sockets::is_granted(container)) {
            found.push(say(text::sockets::idle_request, container["name"], resource));
        }
    }
    const Value ports = sockets::host_ports(container);
    for (const Value &port : ports) {
        const int64_t number = parse_integer(before_first(port.str(), '/')).value_or(0);
        const bool is_node_port = number >= limits::node_port_min && number <= limits::node_port_max;
        const bool is_udp = port.str().ends_with("/udp");
        const bool is_dhcp_or_mdns =
            is_udp && (number == limits::dhcp_client_port || number == limits::mdns_port);
        if (is_node_port || is_dhcp_or_mdns) {
            found.push(say(text::sockets::own_port, port));
        }
    }
    if (ports && requested[names::resource_sockets].integer() <= int64_t(ports.size())) {
        found.push(say(text::sockets::too_few, container["name"]));
    }
}

} // namespace

Value socket_warnings(const Value &pod) {
    const Value containers = all_containers(pod);
    const bool is_granted = sockets::is_granted_to_any(pod);
    bool may_open = false;
    for (const Value &container : containers) {
        may_open |= sockets::is_granted(container) && container_requests(container)[names::resource_sockets];
    }
    Value found;
    if (const Value &entries = annotation(pod, names::ann_connect); !entries.is_null()) {
        if (!may_open) {
            add_idle_annotation(names::ann_connect,
                                is_granted ? text::sockets::no_request : text::sockets::no_grant, found);
        }
        add_malformed_entries(entries.str(), found);
    }
    const Value &port = annotation(pod, names::ann_http_socket);
    const bool is_port_usable = is_granted && is_port_number(port.str());
    if (!port.is_null() && !is_port_usable) {
        add_idle_annotation(names::ann_http_socket,
                            is_granted ? text::sockets::bad_port : text::sockets::no_grant, found);
    }
    for (const Value &container : containers) {
        add_container_warnings(container, found);
    }
    return found;
}

} // namespace kube32::api
