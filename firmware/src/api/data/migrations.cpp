// Converts the objects that earlier releases stored, when the store opens. A converted template is a new
// revision, so its workload rolls once. What cannot be written stays as it is until the next start.
#include "kube32/api/data/module_store.hpp"

#include "../kinds/kinds.hpp"

#include "kube32/formats/base64.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/api_admission.hpp"
#include "kube32/generated/api_devices.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::api {

// False if the pod's module cannot be stored.
bool ModuleStore::rename_annotations(Value &pod) {
    // The API server put this on pods of the first pod ABI.
    constexpr const char *abi_mark = "kube32.io/legacy-abi";
    if (!annotation(pod, abi_mark).is_null()) {
        pod.edit_at("metadata.annotations").erase(abi_mark);
    }
    for (const Member &renamed : Value::wrap(admission::renamed_annotations)) {
        if (annotation(pod, renamed.key()).is_null()) {
            continue;
        }
        Value &annotations = pod.edit_at("metadata.annotations");
        std::string value(annotations.take(renamed.key()).str());
        if (annotations.has(renamed.str())) {
            continue;
        }
        if (renamed == names::ann_wasm_base64) {
            std::erase_if(value, [](char c) { return c == ' ' || (c >= '\t' && c <= '\r'); });
            const std::string module = base64::decode(value).value_or("");
            if (module.empty()) { // it never ran
                continue;
            }
            Sha256 hash;
            hash.update(as_bytes(module));
            const auto digest = hash.finish();
            if (!digest ||
                (!has(hex(*digest)) && platform::keep_file(path_of(hex(*digest)), as_bytes(module)))) {
                return false;
            }
            value = cat("sha256:", hex(*digest));
        }
        annotations.set(renamed.str(), value);
    }
    return true;
}

void ModuleStore::migrate() {
    for (const Kind kind : {Kind::Pod, Kind::Deployment, Kind::DaemonSet, Kind::Job, Kind::Module}) {
        for (const Value &stored : cluster_.list(kind)) {
            Value object = stored;
            bool is_whole = true;
            if (kind == Kind::Module) {
                const std::string_view digest =
                    stored.str("status.sha256").substr(0, devices::built_in_digits);
                if (name_of(stored).starts_with("driver-") &&
                    WordList(devices::unlabeled_digests).has(digest)) {
                    object.edit_at("metadata.labels").set(names::label_built_in, digest);
                }
            } else {
                is_whole = rename_annotations(kind == Kind::Pod ? object : object.edit_at("spec.template"));
            }
            if (kind == Kind::Pod) {
                default_admitted(object.edit("spec"));
            }
            for (Value &revision : object.edit_each("status.history")) {
                if (revision.has("template")) {
                    is_whole = is_whole && rename_annotations(revision.edit("template"));
                }
            }
            if (is_whole && object != stored) {
                // Without admission, which lets no pod change its module and no Job its template.
                (void)cluster_.store.put(resource_of(kind).key(namespace_of(stored), name_of(stored)),
                                         object.dump());
            }
        }
    }
}

} // namespace kube32::api
