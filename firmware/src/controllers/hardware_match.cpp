#include "kube32/controllers/hardware_match.hpp"

#include "kube32/generated/names.hpp"
#include "kube32/hardware/allocation.hpp"
#include "kube32/json/packed.hpp"

namespace kube32::controllers {

using namespace api;

namespace {

hardware::Request hardware_request(const Value &pod) {
    const std::string text = make_json("{metadata:$,spec:$}", pod["metadata"], pod["spec"]).dump();
    PackedJson json;
    // Without memory nothing is known. The kubelet checks again.
    return PackedJson::parse(text, json) ? hardware::Request() : hardware::request_of(json.root());
}

} // namespace

bool requests_hardware(const Value &pod) {
    return !hardware_request(pod).empty();
}

std::string hardware_refusal(const Cluster &cluster, const Value &node, const Value &pod) {
    const hardware::Request request = hardware_request(pod);
    if (request.empty()) {
        return {};
    }
    std::vector<hardware::Request> tenants;
    for (const Value &other : cluster.list(Kind::Pod)) {
        if (node_of(other) == name_of(node) && !is_finished(other) && uid_of(other) != uid_of(pod)) {
            if (hardware::Request held = hardware_request(other); !held.empty()) {
                tenants.push_back(std::move(held));
            }
        }
    }
    const std::string text = node.dump();
    PackedJson json;
    return PackedJson::parse(text, json) ? std::string() : hardware::refusal(json.root(), tenants, request);
}

bool grants_by_pin(const Value &node, std::string_view resource) {
    return hardware::is_pin_resource(resource) && annotation(node, names::ann_hardware);
}

std::string scan_label(const Value &node, const Value &selector) {
    constexpr std::string_view behind_mux = "bus-0.mux-";
    const Value &labels = labels_of(node);
    const std::string_view setting = labels[hardware::label_i2c_scan].str();
    std::string needed;
    for (const Member &wanted : selector) {
        const std::string_view value = wanted.str();
        if (labels.has(wanted.key()) && labels[wanted.key()].str() == value) {
            continue;
        }
        if (!wanted.key().starts_with(hardware::label_i2c_prefix) || !value.starts_with("bus-0")) {
            return {};
        }
        if (value.starts_with(behind_mux)) {
            needed = cat("0x", value.substr(behind_mux.size(), 2));
        } else if (needed.empty() && !setting.starts_with("0x7")) {
            needed = "true";
        }
    }
    const bool helps = !needed.empty() && needed != setting && annotation(node, names::ann_hardware);
    return helps ? cat(hardware::label_i2c_scan, "=", needed) : std::string();
}

} // namespace kube32::controllers
