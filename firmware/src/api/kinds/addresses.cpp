// Allocates the cluster IPs and node ports of Services. There is no separate record of allocations: an
// address is taken if a stored Service has it.
#include "kinds.hpp"

#include "kube32/platform/system.hpp"

namespace kube32::api::addresses {
namespace {

std::optional<uint32_t> parse_ipv4(std::string_view text) {
    uint32_t address = 0;
    for (int part = 0; part < 4; part++) {
        const std::string_view digits = consume_digits(text);
        const int64_t octet = parse_integer(digits).value_or(256);
        if (octet > 255 || (digits.size() > 1 && digits[0] == '0') ||
            !(part < 3 ? consume(text, ".") : text.empty())) {
            return std::nullopt;
        }
        address = address << 8 | uint32_t(octet);
    }
    return address;
}

// The number of 16-bit groups in a part of an IPv6 address; more than 8 if it is malformed.
size_t ipv6_groups(std::string_view text, bool is_end) {
    constexpr size_t malformed = 9;
    size_t groups = text.ends_with(':') ? malformed : 0;
    while (!text.empty()) {
        const std::string_view group = consume_until(text, ':');
        const bool is_hex = !group.empty() && group.size() <= 4 &&
                            group.find_first_not_of("0123456789abcdefABCDEF") == group.npos;
        groups += is_hex ? 1 : is_end && text.empty() && parse_ipv4(group) ? 2 : malformed;
    }
    return groups;
}

bool has_node_ports(const Value &spec) {
    return spec.is("type", "NodePort") ||
           (spec.is("type", "LoadBalancer") && !spec.is("allocateLoadBalancerNodePorts", false));
}

// A sorted array with the node port of each port, 0 where it has none.
Value node_ports(const Value &spec) {
    Value numbers;
    for (const Value &port : spec["ports"]) {
        numbers.push(port["nodePort"].integer());
    }
    numbers.sort();
    return numbers;
}

void keep_address(const Value &before, Value &after) {
    if (has_cluster_ip(before) && has_cluster_ip(after)) {
        for (const std::string_view field : WordList("clusterIP ipFamilies ipFamilyPolicy")) {
            if (!after[field] && before[field]) {
                after.set(field, before[field]);
            }
        }
    }
    const Value now = after["clusterIP"];
    after.set_or_erase("clusterIP", now);
    if (!after["clusterIPs"] || after["clusterIPs"] == before["clusterIPs"]) {
        after.set_or_erase("clusterIPs", same_or_empty(now, before["clusterIP"]) ? before["clusterIPs"]
                                                                                 : make_json("[?]", now));
    }
}

// By the name of the port, as kube-apiserver does.
void keep_node_ports(const Value &before, Value &after) {
    for (Value &port : after.edit_each("ports")) {
        for (const Value &known : before["ports"]) {
            const Value &held = known["nodePort"];
            if (!port["nodePort"] && held && same_or_empty(known["name"], port["name"]) &&
                !after["ports"].find("nodePort", held)) {
                port.set("nodePort", held);
            }
        }
    }
}

void drop_unchanged(const Value &before, Value &after, WordList fields) {
    for (const std::string_view field : fields) {
        if (after[field] == before[field]) {
            after.erase(field);
        }
    }
}

// A value that the array `taken` does not have, or null. The search starts at random, so that a released
// value is not reused at once.
Value pick_free(uint32_t count, Value (*at)(uint32_t), const Value &taken) {
    uint16_t start = 0;
    platform::random({reinterpret_cast<uint8_t *>(&start), sizeof start});
    for (uint32_t step = 0; step < count; step++) {
        if (Value candidate = at((start + step) % count); !taken.contains(candidate)) {
            return candidate;
        }
    }
    return {};
}

// Adds those node ports of a spec to an array that it lacks.
void collect_node_ports(const Value &spec, Value &into) {
    for (const Value &port : spec["ports"]) {
        if (const Value &number = port["nodePort"]; number && !into.contains(number)) {
            into.push(number);
        }
    }
}

Failure allocate_address(const Cursor &at, const Value &before, const Value &taken, Value &spec) {
    spec.set_default("ipFamilyPolicy", "SingleStack");
    ensure_item(spec, "ipFamilies", "IPv4");
    constexpr uint32_t usable = admission::service_addresses - 2;
    Value &address = spec.edit("clusterIP");
    if (address == "None" || (address && address == before["clusterIP"])) {
        return {};
    }
    if (!address) {
        address = pick_free(usable, [](uint32_t index) { return Value(cluster_ip(index + 1)); }, taken);
    }
    spec.set("clusterIPs", make_json("[$]", address));
    if (parse_ipv4(address.str()).value_or(0) - admission::service_network - 1 >= usable) {
        at["clusterIPs"].invalid(say(validation::ip_outside, address, names::service_cidr));
    } else if (taken.contains(address)) {
        at["clusterIPs"].invalid(say(validation::ip_taken, address));
    }
    return address ? Failure() : internal(validation::ip_full);
}

Failure allocate_ports(const Cursor &at, const Value &before, Value taken, Value &spec) {
    const uint32_t low = limits::node_port_min, high = limits::node_port_max;
    for (const Cursor &port : at.each("ports")) {
        const Cursor asked = port["nodePort"];
        if (!*asked || before["ports"].find("nodePort", *asked)) {
            continue;
        }
        if (asked->integer() < low || asked->integer() > high) {
            asked.invalid(say(validation::node_port_outside, low, high));
        } else if (taken.contains(*asked)) {
            asked.invalid(validation::node_port_taken);
        }
    }
    collect_node_ports(spec, taken);
    Value given; // the same port number with another protocol gets the same node port
    for (Value &port : spec.edit_each("ports")) {
        if (port["nodePort"]) {
            continue;
        }
        Value &number = given.edit(port["port"]);
        if (!number) {
            const auto nth = [](uint32_t index) { return Value(limits::node_port_min + index); };
            number = taken.push(pick_free(high - low + 1, nth, taken));
        }
        if (!port.set("nodePort", number)) {
            return internal(validation::node_port_full);
        }
    }
    return {};
}

// Each node port is a listening socket on the board. A write that does not add to their number always passes.
Failure check_port_limit(const Value &old, const Value &service, const Value &taken) {
    Value before = taken, after = taken;
    collect_node_ports(old["spec"], before);
    collect_node_ports(service["spec"], after);
    const size_t limit = limits::cluster_node_ports;
    if (after.size() <= std::max(limit, before.size())) {
        return {};
    }
    return forbidden_because(resource_of(Kind::Service), name_of(service),
                             say(text::admission::node_port_limit, limit));
}

} // namespace

bool is_ip(std::string_view text) {
    const size_t gap = text.find("::");
    if (gap == text.npos) {
        return parse_ipv4(text) || ipv6_groups(text, true) == 8;
    }
    return ipv6_groups(text.substr(0, gap), false) + ipv6_groups(text.substr(gap + 2), true) < 8;
}

std::string cluster_ip(uint32_t offset) {
    const uint32_t address = admission::service_network + offset;
    return cat(address >> 24, ".", address >> 16 & 255, ".", address >> 8 & 255, ".", address & 255);
}

Failure keep(Call &, const Value &old, Value &service) {
    const Value &before = old["spec"];
    Value &after = service.edit("spec");
    keep_address(before, after);
    if (has_node_ports(before) && has_node_ports(after)) {
        keep_node_ports(before, after);
    }
    if (has_cluster_ip(before) && !has_cluster_ip(after)) {
        drop_unchanged(before, after, "clusterIP clusterIPs ipFamilies ipFamilyPolicy internalTrafficPolicy");
    }
    if (is_external_service(before) && !is_external_service(after)) {
        drop_unchanged(before, after, "externalTrafficPolicy");
        if (has_node_ports(before) && node_ports(before) == node_ports(after)) {
            for (Value &port : after.edit_each("ports")) {
                port.erase("nodePort");
            }
        }
    }
    if (before.is("type", "LoadBalancer") && !after.is("type", "LoadBalancer")) {
        drop_unchanged(before, after, "allocateLoadBalancerNodePorts loadBalancerClass");
    }
    return {};
}

Failure allocate(Call &call, const Value &old, Value &service) {
    Value &spec = service.edit("spec");
    if (!has_cluster_ip(spec) || spec == old["spec"]) {
        return {};
    }
    Value taken_addresses, taken_ports;
    bool exists = false;
    for (const Value &other : call.cluster.list(Kind::Service)) {
        if (key_of(other) != key_of(service)) {
            taken_addresses.push(other.at("spec.clusterIP"));
            collect_node_ports(other["spec"], taken_ports);
        } else {
            exists = true;
        }
    }
    Problems problems;
    const Cursor root(problems, service), at = root["spec"];
    K32_TRY(allocate_address(at, old["spec"], taken_addresses, spec));
    if (has_node_ports(spec)) {
        K32_TRY(allocate_ports(at, old["spec"], taken_ports, spec));
    }
    K32_TRY(problems.failure(*call.resource, name_of(service)));
    if (exists && !old) {
        return {}; // the write fails with 409
    }
    return check_port_limit(old, service, taken_ports);
}

} // namespace kube32::api::addresses
