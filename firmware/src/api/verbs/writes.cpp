// From an admitted object to the store.
#include "kube32/api/verbs/writes.hpp"

#include "../capacity.hpp"
#include "../heap_margin.hpp"

#include "kube32/api/admission/metadata.hpp"
#include "kube32/api/kinds/strategy.hpp"
#include "kube32/api/rbac.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_requests.hpp"
#include "kube32/storage/store.hpp"

namespace kube32::api::writes {

namespace {

Failure object_too_large(const Call &call, Arg name, Arg why) {
    return {413, say(text::requests::object_too_large, call.resource->plural, name, why)};
}

Failure store_failure(const Call &call, std::string_view key, const Error &error) {
    std::string_view why = error.text();
    consume(why, cat(key, ": "));
    switch (error.kind()) {
    case ErrorKind::conflict:
        return conflict(*call.resource, after_last(key, '/'));
    case ErrorKind::argument:
        return object_too_large(call, after_last(key, '/'), why);
    case ErrorKind::full:
        return storage_full(why);
    case ErrorKind::memory:
        return error.cause() == ErrorCause::partial_store ? unavailable(why) : out_of_memory();
    default:
        return internal(why);
    }
}

// Only server-side apply changes managedFields.
void set_managed_fields(const Call &call, const Value &current, Value &object) {
    object.edit("metadata")
        .set_or_erase("managedFields",
                      call.applied.is_null() ? current.at("metadata.managedFields") : call.applied);
}

} // namespace

Failure check_size(const Call &call, std::string_view name, size_t bytes) {
    const uint64_t limit = limits::store_value_bytes;
    return bytes > limit ? object_too_large(call, name, say(text::store::too_large, bytes, limit))
                         : Failure();
}

Failure put(Call &call, const Value &current, Value &object) {
    Cluster &cluster = call.cluster;
    const Resource &resource = *call.resource;
    const std::string key = resource.key(namespace_of(object), name_of(object));
    const std::string_view name = after_last(key, '/');
    const uint64_t version = version_of(current);
    const bool is_volatile = resource.id == Kind::Event || resource.id == Kind::Lease;
    if (!current && cluster.store.get(key) != nullptr) {
        return already_exists(resource, name);
    }
    const size_t bytes = object.dump_size();
    const size_t stored_bytes =
        bytes + (current ? 0 : cat(",\"resourceVersion\":\"\"", cluster.store.revision() + 1).size());
    K32_TRY(check_size(call, name, stored_bytes));
    K32_TRY(check_capacity(call, object, current, stored_bytes));
    K32_TRY(check_heap_margin(call, object, current, stored_bytes));
    K32_TRY(check_memory(bytes));
    std::string json;
    json.reserve(bytes);
    object.dump(json);
    // Controllers and deletions add a few values, and must not get stuck on an object at the limit.
    if (call.exchange != nullptr && call.verb != "delete") {
        if (const Error error = JsonExtent(json).check()) {
            return object_too_large(call, name, error.text());
        }
    }
    if (call.dry_run) {
        const bool is_journaled = cluster.journal != nullptr && !is_volatile;
        return failure_of(is_journaled ? cluster.journal->check(key, stored_bytes, !current, call.is_agent(),
                                                                is_deleting(object))
                                       : Error());
    }
    const Result<EntryPtr> written = cluster.store.put_extended(key, json, version, call.is_agent());
    if (!written) {
        // An object must be deletable even if there is no space for its deletionTimestamp.
        if (written.error().kind() == ErrorKind::full && is_deleting(object) &&
            object.erase_at("metadata.managedFields")) {
            return put(call, current, object);
        }
        return store_failure(call, key, written.error());
    }
    const bool has_grown = stored_bytes > current.shared_text().size();
    object = value_of(*written);
    if (is_volatile && has_grown) {
        trim_events(cluster);
    }
    return {};
}

Failure erase(Call &call, Value &object) {
    if (call.dry_run) {
        return {};
    }
    const std::string key = call.resource->key(namespace_of(object), name_of(object));
    const Result<EntryPtr> removed = call.cluster.store.remove(key, version_of(object), call.is_agent());
    if (!removed) {
        return store_failure(call, key, removed.error());
    }
    object = value_of(*removed);
    return {};
}

Failure create(Call &call, Value &object, const Value &server_annotations) {
    K32_TRY(call.read_dry_run());
    object.erase_at("metadata.managedFields");
    K32_TRY(admit_create(call, object, server_annotations));
    set_managed_fields(call, Value::none(), object);
    K32_TRY(admit(call, Value::none(), object));
    return put(call, Value::none(), object);
}

Failure replace(Call &call, const Value &current, Value &object) {
    K32_TRY(call.read_dry_run());
    object.erase_at("metadata.managedFields");
    K32_TRY(admit_update(call, current, object));
    set_managed_fields(call, current, object);
    K32_TRY(admit(call, current, object));
    if (!call.dry_run && metadata::is_finished(object)) {
        object = current;
        return erase(call, object);
    }
    return put(call, current, object);
}

} // namespace kube32::api::writes
