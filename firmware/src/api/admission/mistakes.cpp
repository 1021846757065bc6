// Refuses Kube32's own settings where they cannot work: those of sockets, pod annotations and Device
// settings.
#include "checks.hpp"

#include "kube32/api/formats/devices.hpp"
#include "kube32/api/formats/needs.hpp"
#include "kube32/api/formats/sockets.hpp"
#include "kube32/generated/messages_mistakes.hpp"

namespace kube32::api {
namespace {

class MistakeFinder {
  public:
    MistakeFinder(const Resource &resource, const Value &object);
    // The path of each cause. A cause names its setting, so it stays the same when containers are reordered.
    Value found;

  private:
    [[gnu::noinline]] void add(Arg cause) { found.set(cause, path_); }
    void check_device(const Value &device);
    void check_pod(const Value &pod, std::string_view prefix);
    void check_annotations(const Value &pod);
    void check_destinations(std::string_view rest);
    void check_container(const Value &container);

    std::string path_ = "metadata.annotations";
};

bool is_port_number(std::string_view text) {
    constexpr size_t most_digits = 5;
    const int64_t number = parse_integer(text).value_or(0);
    return text.size() <= most_digits && number > 0 && number <= highest_port;
}

void MistakeFinder::check_destinations(std::string_view rest) {
    constexpr size_t shown_entries = 8, shown_bytes = 64;
    size_t count = 0;
    for (std::string entry; count < shown_entries && sockets::next_entry(rest, entry);) {
        if (sockets::is_destination(entry)) {
            continue;
        }
        for (char &c : entry) {
            c = uint8_t(c) < '!' || uint8_t(c) > '~' ? '?' : c;
        }
        add(say(text::mistakes::bad_entry, std::string_view(entry).substr(0, shown_bytes)));
        count++;
    }
}

void MistakeFinder::check_annotations(const Value &pod) {
    const bool is_granted = sockets::is_granted_to_any(pod);
    bool may_open = false;
    for (const Value &container : all_containers(pod)) {
        may_open |= sockets::is_granted(container) && container_requests(container)[names::resource_sockets];
    }
    if (!annotation(pod, names::ann_checkpoint_interval).is_null() &&
        annotation(pod, names::ann_migration) == "Never") {
        add(text::mistakes::never_saved);
    }
    if (const Value &entries = annotation(pod, names::ann_connect); !entries.is_null()) {
        if (!is_granted) {
            add(say(text::mistakes::no_grant, names::ann_connect));
        } else if (!may_open) {
            add(text::mistakes::no_request);
        }
        check_destinations(entries.str());
    }
    if (const Value &port = annotation(pod, names::ann_http_socket); !port.is_null()) {
        if (!is_granted) {
            add(say(text::mistakes::no_grant, names::ann_http_socket));
        } else if (!is_port_number(port.str())) {
            add(text::mistakes::bad_port);
        }
    }
}

void MistakeFinder::check_container(const Value &container) {
    const Value requested = container_requests(container);
    const bool is_granted = sockets::is_granted(container);
    for (const std::string_view resource : {names::resource_sockets, names::resource_tls_sessions}) {
        if (requested[resource] && !is_granted) {
            add(say(text::mistakes::idle_request, container["name"], resource));
        }
    }
    for (const Value &row : container["ports"]) {
        if (row["hostPort"] && row["protocol"] == "SCTP" && is_granted) {
            add(say(text::mistakes::sctp, row["hostPort"]));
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
            add(say(text::mistakes::own_port, port));
        }
    }
    if (ports && requested[names::resource_sockets].integer() <= int64_t(ports.size())) {
        add(say(text::mistakes::too_few, container["name"]));
    }
}

void MistakeFinder::check_pod(const Value &pod, std::string_view prefix) {
    path_ = cat(prefix, "metadata.annotations");
    check_annotations(pod);
    path_ = cat(prefix, "spec");
    for (const Value &container : all_containers(pod)) {
        check_container(container);
    }
}

void MistakeFinder::check_device(const Value &device) {
    const Value driver = devices::driver_of(device);
    path_ = "spec.config";
    for (const Member &setting : device.at("spec.config")) {
        if (!driver["settings"].contains(devices::variable_name("CONFIG_", setting.key()))) {
            add(say(text::mistakes::unknown_setting, device.at("spec.driver"), setting.key()));
        }
    }
    found.sort();
}

MistakeFinder::MistakeFinder(const Resource &resource, const Value &object) {
    const Value &pod_template = object.at("spec.template");
    if (resource.id == Kind::Device && !object.at("spec.image")) {
        check_device(object);
    } else if (resource.id == Kind::Pod) {
        check_pod(object, "");
    } else if (pod_template.is_object()) {
        for (const std::string_view name : admission::pod_annotations) {
            if (!annotation(object, name).is_null()) {
                add(say(text::mistakes::annotation_above, name));
            }
        }
        check_pod(pod_template, "spec.template.");
    }
}

} // namespace

Failure refuse_mistakes(const Resource &resource, const Value &old, const Value &object) {
    const bool is_restored =
        resource.id == Kind::Pod && !annotation(object, names::ann_restore_from).is_null();
    if (is_restored && !old) { // its spec was stored with the snapshot
        return {};
    }
    const MistakeFinder before(resource, old), after(resource, object);
    Problems problems;
    for (const Member &mistake : after.found) {
        if (!before.found.has(mistake.key())) {
            problems.add(mistake.str(), "Forbidden", say(text::admission::forbidden, mistake.key()));
        }
    }
    return problems.failure(resource, name_of(object));
}

} // namespace kube32::api
