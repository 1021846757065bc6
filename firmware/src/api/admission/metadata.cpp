#include "kube32/api/admission/metadata.hpp"

#include "checks.hpp"

#include "kube32/formats/times.hpp"
#include "kube32/platform/system.hpp"

namespace kube32::api::metadata {
namespace {

constexpr WordList server_owned = "creationTimestamp generation deletionTimestamp deletionGracePeriodSeconds";
constexpr std::string_view suffix_alphabet = "bcdfghjklmnpqrstvwxz2456789";
constexpr size_t suffix_chars = 5, generated_chars = 63;
// As many as kube-apiserver makes.
constexpr int name_attempts = 8;
// A huge grace period must not lead to a time that cannot be written.
constexpr int64_t longest_grace_s = int64_t(100) * 365 * 86400;

std::string generated_name(const Cluster &cluster, Kind kind, std::string_view ns, std::string_view prefix) {
    for (int attempt = 1;; attempt++) {
        std::string name(first_chars(prefix, generated_chars - suffix_chars));
        uint8_t random[suffix_chars];
        platform::random(random);
        for (const uint8_t byte : random) {
            name += suffix_alphabet[byte % suffix_alphabet.size()];
        }
        if (attempt == name_attempts || !cluster.get(kind, ns, name)) {
            return name;
        }
    }
}

Failure check_precondition(const Resource &resource, const Value &old, const char *what, const char *path,
                           std::string_view wanted) {
    if (wanted.empty() || old.is(path, wanted)) {
        return {};
    }
    return conflict(resource, name_of(old), say(text::admission::precondition, what, wanted, old.at(path)));
}

void check_no_new_finalizers(const Cursor &finalizers, const Value &known) {
    Value added;
    for (const Value &finalizer : *finalizers) {
        if (!known.contains(finalizer)) {
            added.push(cat("\"", finalizer, "\""));
        }
    }
    if (added) {
        finalizers.forbidden(say(text::admission::new_finalizers, join(added, ", ")));
    }
}

void increase_generation(Value &object) {
    Value &generation = object.edit_at("metadata.generation");
    generation = Value(generation.integer() + 1);
}

} // namespace

Value now() {
    const int64_t seconds = now_s();
    return seconds ? Value(rfc3339(seconds)) : Value();
}

bool has_status(const Resource &resource) {
    return resource.subresource("status");
}

bool has_generation(const Resource &resource) {
    return has_status(resource) && resource.id != Kind::Node && resource.id != Kind::Namespace;
}

Failure place(const Resource &resource, Value &metadata, std::string_view ns, std::string_view name) {
    if (!resource.namespaced) {
        metadata.erase("namespace"); // charts and `kubectl -n` put one on everything
    } else if (fill(metadata, "namespace", ns); metadata["namespace"] != ns) {
        return bad_request(text::admission::other_namespace);
    }
    if (!name.empty()) {
        fill(metadata, "name", name);
        if (metadata["name"] != name) {
            return bad_request(say(text::admission::other_name, metadata["name"], name));
        }
    }
    return {};
}

Failure check_preconditions(const Resource &resource, const Value &old, std::string_view uid,
                            std::string_view version) {
    K32_TRY(check_precondition(resource, old, "UID", "metadata.uid", uid));
    return check_precondition(resource, old, "ResourceVersion", "metadata.resourceVersion", version);
}

Failure prepare_create(const Cluster &cluster, const Resource &resource, Value &object, std::string_view ns) {
    Value &metadata = object.edit("metadata");
    K32_TRY(place(resource, metadata, ns, ""));
    if (metadata["resourceVersion"]) {
        return bad_request(text::admission::version_on_create);
    }
    if (!metadata["name"]) {
        if (!metadata["generateName"]) {
            Problems problems;
            Cursor(problems, object)["metadata.name"].required(validation::name_required);
            return problems.failure(resource, "");
        }
        metadata.set("name", generated_name(cluster, resource.id, ns, metadata.str("generateName")));
    }
    for (const std::string_view field : server_owned) {
        metadata.erase(field);
    }
    metadata.erase("selfLink");
    metadata.erase("resourceVersion");
    metadata.set("uid", new_uid());
    metadata.set("creationTimestamp", now());
    if (has_generation(resource)) {
        increase_generation(object);
    }
    if (has_status(resource) && resource.id != Kind::Node) {
        object.erase("status");
    }
    return {};
}

Failure prepare_update(const Resource &resource, const Value &old, Value &object) {
    Value &metadata = object.edit("metadata");
    const Value &before = old["metadata"];
    K32_TRY(place(resource, metadata, namespace_of(old), name_of(old)));
    K32_TRY(check_preconditions(resource, old, metadata.str("uid"), ""));
    Problems problems;
    const Cursor root(problems, object), version = root["metadata.resourceVersion"];
    if (*version && *version != "0" && *version != before["resourceVersion"]) {
        if (is_digits(version->str())) {
            return conflict(resource, name_of(old));
        }
        version.invalid(text::admission::version_form);
    } else if (is_deleting(old)) {
        check_no_new_finalizers(root["metadata.finalizers"], before["finalizers"]);
    }
    for (const std::string_view field : server_owned) {
        copy_member(before, metadata, field);
    }
    metadata.erase("selfLink");
    copy_member(before, metadata, "uid");
    copy_member(before, metadata, "resourceVersion");
    return problems.failure(resource, name_of(old));
}

Value with_status_of(const Resource &resource, const Value &object, const Value &old) {
    Value changed = old;
    if (resource.group != "kube32.io") {
        for (const auto part :
             WordList(resource.id == Kind::Deployment ? "annotations" : "labels annotations")) {
            changed.edit("metadata").set_or_erase(part, object["metadata"][part]);
        }
    }
    copy_member(object, changed, "status");
    return changed;
}

void count_generation(const Resource &resource, const Value &old, Value &object) {
    // Every kind with a generation has only a spec besides metadata and status.
    if (has_generation(resource) && old["spec"] != object["spec"]) {
        increase_generation(object);
    }
}

void mark_deleted(const Resource &resource, Value &object, int64_t grace_s) {
    grace_s = std::min(grace_s, longest_grace_s);
    if (is_deleting(object) && object.at("metadata.deletionGracePeriodSeconds").integer(grace_s) <= grace_s) {
        return;
    }
    const int64_t seconds = now_s();
    object.set_at("metadata.deletionTimestamp", rfc3339(seconds ? seconds + grace_s : 0));
    object.set_at("metadata.deletionGracePeriodSeconds", grace_s);
    if (has_generation(resource)) {
        increase_generation(object);
    }
}

bool is_finished(const Value &object) {
    return is_deleting(object) && !object.at("metadata.finalizers") &&
           !(object.is("kind", "Namespace") && object.at("spec.finalizers")) &&
           !object.at("metadata.deletionGracePeriodSeconds");
}

} // namespace kube32::api::metadata
