// Admission of the pods of the first release: the module in kube32.io/wasm, and the mark of its ABI.
#include "../data/module_info.hpp"
#include "checks.hpp"

#include "kube32/api/admission/modules.hpp"
#include "kube32/api/data/module_store.hpp"
#include "kube32/formats/base64.hpp"
#include "kube32/formats/sha256.hpp"

namespace kube32::api {
namespace {

// The annotation kube32.io/wasm; null unless a container runs it.
const Value &embedded_text(const Value &pod) {
    const Value &written = annotation(pod, admission::legacy_wasm);
    const bool is_used = !written.is_null() && annotation(pod, names::ann_wasm_base64).is_null() &&
                         all_containers(pod).find("image", admission::legacy_embedded_image);
    return is_used ? written : Value::none();
}

} // namespace

std::string embedded_module(const Value &pod) {
    std::string digits(embedded_text(pod).str());
    std::erase_if(digits, [](char c) { return c == ' ' || (c >= '\t' && c <= '\r'); });
    return base64::decode(digits).value_or("");
}

std::string embedded_digest(const Value &pod) {
    const std::string module = embedded_module(pod);
    Sha256 hash;
    hash.update(as_bytes(module));
    const auto digest = hash.finish();
    return digest && !module.empty() ? hex(*digest) : "";
}

bool has_same_embedded(const Value &old, const Value &pod) {
    const Value &before = embedded_text(old), &now = embedded_text(pod);
    return before == now ||
           (before.is_null() == now.is_null() && embedded_digest(old) == embedded_digest(pod));
}

void check_embedded(const Cursor &pod) {
    if (embedded_text(*pod).is_null()) {
        return;
    }
    const std::string module = embedded_module(*pod);
    Value facts;
    if (const Error error = inspect_module(as_bytes(module), facts)) {
        pod["metadata.annotations"]
            .entry(admission::legacy_wasm)
            .invalid("...", module.empty() ? text::admission::embedded_form.text : error.text());
    }
}

void mark_abi(const Cluster &cluster, Value &pod) {
    bool is_legacy = false;
    for (const Member &member : pod.at("metadata.annotations")) {
        is_legacy = is_legacy ||
                    (is_pin(member.key()) && cluster.modules && cluster.modules->is_legacy(member.str()));
    }
    if (!is_legacy && embedded_text(pod)) { // it is stored only after the pod
        Value facts;
        is_legacy = !inspect_module(as_bytes(embedded_module(pod)), facts, &is_legacy) && is_legacy;
    }
    if (is_legacy == annotation(pod, admission::legacy_abi_mark).is_null()) {
        pod.edit_at("metadata.annotations").set_or_erase(admission::legacy_abi_mark, is_legacy ? "true" : "");
    }
}

void explain_abi(const Cluster &cluster, Value &pod) {
    if (annotation(pod, admission::legacy_abi_mark) &&
        cluster.get(Kind::Node, node_of(pod)).is("status.nodeInfo.kernelVersion", "k32node")) {
        pod.set_at("status.message", text::node_refusals::legacy_abi);
    }
}

} // namespace kube32::api
