#include "kube32/api/admission/modules.hpp"

#include "checks.hpp"

#include "kube32/api/data/module_store.hpp"
#include "kube32/api/formats/releases.hpp"
#include "kube32/api/template_hash.hpp"

namespace kube32::api {
namespace {

constexpr size_t shown_inline_chars = 24;

// The digest in "sha256:DIGEST"; "" for any other text.
std::string_view digest_after_scheme(std::string_view text) {
    return consume(text, "sha256:") && syntax::is_digest(text) ? text : "";
}

std::string_view inline_digest(const Value &pod) {
    return digest_after_scheme(annotation(pod, names::ann_wasm_base64).str());
}

// Whether only the pod, or its node's storage, can have the module.
bool is_local_image(std::string_view image) {
    return consume(image, names::image_inline) || consume(image, names::image_stored);
}

// The digest that an image refers to now. The inline module also stands in for a name that no Module has.
std::string resolve_image(const Cluster &cluster, const Value &pod, std::string_view image) {
    std::string digest;
    if (consume(image, names::image_oci)) {
        return digest;
    }
    if (!is_local_image(image)) {
        digest = digest_in(image);
        if (digest.empty() && cluster.modules) {
            digest = cluster.modules->digest_of(module_of(image));
        }
    }
    return digest.empty() ? std::string(inline_digest(pod)) : digest;
}

void add_pin(Value &pod, Arg name, Arg digest) {
    if (!digest.text().empty() && !pod.at("metadata.annotations").has(name)) {
        pod.edit_at("metadata.annotations").set(name, digest);
    }
}

// `noted` has digests by image.
void add_missing_pins(const Cluster &cluster, Value &pod, const Value &noted) {
    for (const Value &container : all_containers(pod)) {
        const std::string_view image = container.str("image");
        const std::string name = pin_of(pod, container);
        add_pin(pod, name, noted[image]);
        add_pin(pod, name, resolve_image(cluster, pod, image));
    }
}

// Erases the pins of `pod` that `other` has too.
void erase_shared_pins(Value &pod, const Value &other) {
    for (Member &member : pod.edit_each("metadata.annotations")) {
        if (is_pin(member.key()) && annotation(other, member.key()) == member.str()) {
            pod.edit_at("metadata.annotations").erase_member(member);
        }
    }
}

Value modules_of_owner(const Cluster &cluster, const Value &pod) {
    const Value &reference = controller_of(pod);
    if (!WordList("Deployment DaemonSet Job").has(reference.str("kind"))) {
        return {};
    }
    const Value owner =
        cluster.get(find_kind(reference.str("kind"))->id, namespace_of(pod), reference.str("name"));
    if (reference["uid"] != uid_of(owner)) {
        return {};
    }
    Value found = owner.at("status.modules");
    for (const Value &revision : owner.at("status.history")) {
        if (!revision.has("hash") || revision["hash"] == labels_of(pod)["pod-template-hash"]) {
            found.update(revision["modules"]);
        }
    }
    return found;
}

// Keeps the digests that are known, and looks up those of images that named no module until now.
void note_digests(const Cluster &cluster, Value &row, const Value &pod_template, Value known) {
    for (const Value &container : all_containers(pod_template)) {
        const std::string_view image = container.str("image");
        if (!known.has(image) && digest_in(image).empty() && !is_local_image(image)) {
            known.set_or_erase(image, resolve_image(cluster, pod_template, image));
        }
    }
    row.set_or_erase("modules", known);
}

} // namespace

std::string_view digest_in(std::string_view image) {
    const std::string_view last = after_last(image, '@');
    return last.size() + 1 < image.size() && !consume(image, names::image_oci) ? digest_after_scheme(last)
                                                                               : "";
}

std::string module_of(std::string_view image) {
    std::string name;
    if (consume(image, names::image_prefix)) {
        image = before_first(image, '@');
        std::string_view rest = image;
        const bool has_place = contains(image, "/") && admission::image_places.has(consume_until(rest, '/'));
        name = before_first(has_place ? rest : after_last(image, '/'), ':');
    } else if (consume(image, names::image_oci)) {
        name = names::module_oci;
    } else if (!contains(image, "://")) {
        name = ascii_lower(before_first(before_first(after_last(image, '/'), '@'), ':'));
    }
    return syntax::subdomain(name) ? "" : name;
}

bool is_pin(std::string_view annotation) {
    return annotation == names::ann_wasm_sha256 || consume(annotation, names::container_sha256_prefix);
}

std::string pin_of(const Value &pod, const Value &container) {
    const bool is_first_image = container["image"] == pod.at("spec.containers").item(0)["image"];
    return is_first_image ? cat(names::ann_wasm_sha256)
                          : cat(names::container_sha256_prefix, container["name"]);
}

void pin_module(const Cluster &cluster, Value &pod) {
    // A restored pod's state belongs to its pins. Other pods are often copies of one that ran something else.
    if (!annotation(pod, names::ann_restore_from)) {
        erase_shared_pins(pod, pod);
    }
    add_missing_pins(cluster, pod, modules_of_owner(cluster, pod));
}

void pin_changed(const Cluster &cluster, const Value &old, Value &pod) {
    if (!changed_images(old, pod)) {
        for (const Member &member : old.at("metadata.annotations")) {
            if (is_pin(member.key())) {
                add_pin(pod, member.key(), member);
            }
        }
        return;
    }
    erase_shared_pins(pod, old);
    const Value old_containers = all_containers(old);
    for (const Value &container : all_containers(pod)) {
        const Value &before = old_containers.find("name", container["name"]);
        const Value &pinned = annotation(old, pin_of(old, before));
        if (before && before["image"] == container["image"] && pinned != inline_digest(old)) {
            add_pin(pod, pin_of(pod, container), pinned);
        }
    }
    add_missing_pins(cluster, pod, Value::none());
}

void note_min_release(const Cluster &cluster, Value &pod) {
    const Value annotations = pod.at("metadata.annotations");
    for (const Member &member : annotations) {
        if (is_pin(member.key()) && cluster.modules) {
            const std::string needed = cluster.modules->min_release(member.str());
            const Value &noted = annotation(pod, names::ann_min_release);
            if (!needed.empty() && (noted.is_null() || is_before(noted.str(), needed))) {
                pod.edit_at("metadata.annotations").set(names::ann_min_release, needed);
            }
        }
    }
}

Value changed_images(const Value &old, const Value &pod) {
    Value paths;
    const Value now = all_containers(pod);
    size_t position = 0;
    for (const char *list : container_lists) {
        size_t index = 0;
        for (const Value &before : old.at(list)) {
            if (const Value &after = now.item(position++); after && after["image"] != before["image"]) {
                paths.push(cat(list, "[", index, "].image"));
            }
            index++;
        }
    }
    if (inline_digest(old) != inline_digest(pod)) {
        paths.push(cat("metadata.annotations[", names::ann_wasm_base64, "]"));
    }
    return paths;
}

void check_modules(const Cursor &pod) {
    const Cursor annotations = pod["metadata.annotations"],
                 module = annotations.entry(names::ann_wasm_base64);
    if (!module.exists()) {
        for (const char *list : container_lists) { // the request's memory does not cover a copy of them
            for (const Value &container : pod->at(list)) {
                if (container.str("image").starts_with(names::image_inline)) {
                    return module.required(say(text::module_refusals::inline_missing, container["image"]));
                }
            }
        }
    } else if (inline_digest(*pod).empty()) {
        const std::string_view start = first_chars(module->str(), shown_inline_chars);
        module.invalid(cat(start, *module == start ? "" : "..."), text::module_refusals::inline_form);
    }
}

void check_pins(const Cursor &pod, const Value &old) {
    const Cursor annotations = pod["metadata.annotations"];
    for (const Member &member : old.at("metadata.annotations")) {
        if (const Cursor now = annotations.entry(member.key());
            is_pin(member.key()) && *now != member.str()) {
            now.forbidden(validation::module_fixed);
        }
    }
}

void note_modules(const Cluster &cluster, const Value &old, Value &workload) {
    const Value &pod_template = workload.at("spec.template");
    const bool is_same = old.at("spec.template") == pod_template;
    note_digests(cluster, workload.edit("status"), pod_template,
                 is_same ? old.at("status.modules") : Value::none());
}

void note_revisions(const Cluster &cluster, Value &deployment) {
    const Value &current = deployment.at("spec.template");
    const std::string hash = deployment.at("status.history") ? template_hash(current) : "";
    for (Value &revision : deployment.edit_each("status.history")) {
        note_digests(cluster, revision, revision["hash"] == hash ? current : revision["template"],
                     revision["modules"]);
    }
}

} // namespace kube32::api
