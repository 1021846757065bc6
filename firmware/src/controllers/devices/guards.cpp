// The annotation kube32.io/guards of a driver pod (docs/internals/rules.md).
#include "guards.hpp"

#include "kube32/controllers/controller.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::controllers::device {

using namespace api;

bool set_guards(const Cluster &cluster, const Value &device, Value &pod) {
    const std::string mark = cat(",", name_of(device), ".");
    std::string guards;
    for (const Value summary : cluster.list(Kind::ConfigMap, namespace_of(device))) {
        const Value &file = labels_of(summary)[names::label_rules];
        std::string_view words = summary["data"][names::rules_guards_key].str();
        while (file && !words.empty()) {
            const std::string_view word = consume_until(words, ' ');
            if (cat(",", word).find(mark) != std::string::npos) {
                guards += cat(guards.empty() ? "" : " ", file, ":", word);
            }
        }
    }
    if (guards == annotation(pod, names::ann_guards).str()) {
        return false;
    }
    Value &annotations = pod.edit_at("metadata.annotations");
    if (guards.empty()) {
        annotations.erase(names::ann_guards);
    } else {
        annotations.set(names::ann_guards, guards);
    }
    return true;
}

} // namespace kube32::controllers::device
