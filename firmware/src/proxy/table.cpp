// Reads the route table.
#include "kube32/proxy/table.hpp"

#include "kube32/formats/strings.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"

#include <arpa/inet.h>
#include <sys/socket.h>

#include <algorithm>

namespace kube32::proxy {

namespace {

uint16_t port_of(JsonView value) {
    const int64_t number = value.number();
    return number > 0 && number < 65536 ? uint16_t(number) : 0;
}

bool lists(JsonView array, std::string_view text) {
    for (const JsonView element : array) {
        if (element.is(text)) {
            return true;
        }
    }
    return false;
}

bool selects(JsonView selector, JsonView labels) {
    for (const JsonView wanted : selector["matchLabels"]) {
        const JsonView label = labels[wanted.name()];
        if (!label || !label.is(wanted.text())) {
            return false;
        }
    }
    for (const JsonView rule : selector["matchExpressions"]) {
        const JsonView label = labels[rule["key"].text()], test = rule["operator"];
        const bool compares = test.is("In") || test.is("NotIn");
        const bool is_found = label && (!compares || lists(rule["values"], label.text()));
        if (is_found != (test.is("In") || test.is("Exists"))) {
            return false;
        }
    }
    return true;
}

bool covers(JsonView cidr, uint32_t address) {
    const std::string text = cidr.text();
    const std::string first(before_first(text, '/'));
    const int64_t bits = parse_integer(after_last(text, '/')).value_or(32);
    uint32_t network = 0;
    return inet_pton(AF_INET, first.c_str(), &network) == 1 &&
           uint64_t(ntohl(network ^ address)) >> (32 - std::clamp<int64_t>(bits, 0, 32)) == 0;
}

// A peer of a host port is never a pod, so only an ipBlock matches it.
bool has_peer(JsonView peers, uint32_t address) {
    bool is_empty = true;
    for (const JsonView peer : peers) {
        is_empty = false;
        bool is_inside = covers(peer["ipBlock"]["cidr"], address);
        for (const JsonView excepted : peer["ipBlock"]["except"]) {
            is_inside = is_inside && !covers(excepted, address);
        }
        if (is_inside) {
            return true;
        }
    }
    return is_empty;
}

// Resolves the name of a container port; 0 if the pod has no such port.
uint16_t port_number(const client::Object &pod, JsonView port) {
    for (const JsonView container : pod["spec"]["containers"]) {
        for (const JsonView row : container["ports"]) {
            if (row["name"].is(port.text())) {
                return port_of(row["containerPort"]);
            }
        }
    }
    return port_of(port);
}

bool has_port(JsonView ports, const client::Object &pod, uint16_t port, bool is_udp) {
    bool is_empty = true;
    for (const JsonView row : ports) {
        is_empty = false;
        const uint16_t first = port_number(pod, row["port"]);
        const uint16_t last = std::max(first, port_of(row["endPort"]));
        if (row["protocol"].is(is_udp ? "UDP" : "TCP") && (!row["port"] || (first <= port && port <= last))) {
            return true;
        }
    }
    return is_empty;
}

ServicePort read(JsonView service, JsonView row) {
    ServicePort port;
    port.space = service["namespace"].text();
    port.service = service["name"].text();
    port.port = port_of(row["port"]);
    port.node_port = port_of(row["nodePort"]);
    port.waits = row["waits"].is("true");
    port.is_sticky = service["sticky"].is("true");
    port.is_device = service["device"].is("true");
    port.is_page = service["page"].is("true");
    port.streams = service["streams"].text();
    port.origins = service["origins"].text();
    port.hosts = service["hosts"].text();
    for (const JsonView endpoint : row["endpoints"]) {
        port.endpoints.push_back({endpoint["pod"].text(), endpoint["node"].text()});
    }
    return port;
}

} // namespace

Error RouteTable::replace(std::string text) {
    bool lacks_memory = false;
    client::ObjectPtr table =
        client::Object::read(std::move(text), client::Object::Owner::node, lacks_memory);
    if (lacks_memory) {
        return Error::of(ErrorKind::memory, text::store::memory);
    }
    if (table == nullptr) {
        return Error::of(ErrorKind::argument, text::routes::table, "it is not a JSON object");
    }
    if (!(*table)["services"]) {
        return Error::of(ErrorKind::argument, text::routes::table, "it has no services");
    }
    has_device_routes_ = (*table)["deviceRoutes"].is("true");
    table_ = std::move(table);
    return {};
}

template <class Fits> std::optional<ServicePort> RouteTable::first(Fits fits) const {
    if (table_ != nullptr) {
        for (const JsonView service : (*table_)["services"]) {
            for (const JsonView row : service["ports"]) {
                if (fits(service, row)) {
                    return read(service, row);
                }
            }
        }
    }
    return std::nullopt;
}

std::optional<ServicePort> RouteTable::find(std::string_view space, std::string_view service,
                                            uint16_t port) const {
    for (const JsonView one : table_ != nullptr ? (*table_)["services"] : JsonView()) {
        const bool is_it = space.empty() ? one["address"].is(service)
                                         : one["name"].is(service) && one["namespace"].is(space);
        for (const JsonView row : is_it ? one["ports"] : JsonView()) {
            if (port == 0 || port_of(row["port"]) == port) {
                return read(one, row);
            }
        }
    }
    return std::nullopt;
}

std::optional<ServicePort> RouteTable::find_device(std::string_view space, std::string_view device,
                                                   uint16_t port) const {
    std::optional<ServicePort> found =
        find(space, std::string(names::device_route_prefix).append(device), port);
    if (found) {
        return found;
    }
    found = find(space, device, port);
    if (found && !found->is_device) {
        found.reset();
    }
    return found;
}

std::optional<ServicePort> RouteTable::of_node_port(uint16_t port) const {
    return first([port](JsonView, JsonView row) { return port != 0 && port_of(row["nodePort"]) == port; });
}

// A stored table may have no selectors. Then each pod of the namespace has to ask.
bool RouteTable::is_restricted(std::string_view space, JsonView labels) const {
    if (table_ == nullptr || !lists((*table_)["restricted"], space)) {
        return false;
    }
    const JsonView policies = (*table_)["policies"];
    for (const JsonView policy : policies) {
        if (policy["namespace"].is(space) && selects(policy["podSelector"], labels)) {
            return true;
        }
    }
    return !policies;
}

bool RouteTable::has_ingress_policy(std::string_view space) const {
    for (const JsonView policy : whole()["ingressPolicies"]) {
        if (policy["namespace"].is(space)) {
            return true;
        }
    }
    return whole()["closed"].is("true");
}

bool RouteTable::admits(const client::Object &pod, uint16_t port, bool is_udp, uint32_t address) const {
    bool is_open = table_ != nullptr && !whole()["closed"].is("true");
    for (const JsonView policy : whole()["ingressPolicies"]) {
        if (!policy["namespace"].is(pod.namespace_()) ||
            !selects(policy["podSelector"], pod["metadata"]["labels"])) {
            continue;
        }
        is_open = false;
        for (const JsonView rule : policy["ingress"]) {
            if (has_peer(rule["from"], address) && has_port(rule["ports"], pod, port, is_udp)) {
                return true;
            }
        }
    }
    return is_open;
}

std::vector<uint16_t> RouteTable::node_ports() const {
    std::vector<uint16_t> found;
    first([&found](JsonView, JsonView row) {
        if (const uint16_t port = port_of(row["nodePort"])) {
            found.push_back(port);
        }
        return false;
    });
    return found;
}

ServiceLinks RouteTable::environment(std::string_view space) const {
    ServiceLinks found;
    first([&](JsonView service, JsonView row) {
        const std::string address = service["address"].text();
        if (!address.empty() && service["namespace"].is(space)) {
            found.add(service["name"].text(), address, row["port"].text(), row["name"].text());
        }
        return false;
    });
    return found;
}

} // namespace kube32::proxy
