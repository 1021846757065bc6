// Metadata that only the server sets (uid, timestamps, generation), and what an update must not change.
#pragma once

#include "kube32/api/status.hpp"

namespace kube32::api {
class Cluster;
}

namespace kube32::api::metadata {

// The current time in RFC 3339; null while the clock is not set.
Value now();
// Whether clients write the status through its own subresource.
bool has_status(const Resource &resource);
bool has_generation(const Resource &resource);

// Sets namespace and name of an object's metadata from the URL path. 400 if it contradicts the path.
Failure place(const Resource &resource, Value &metadata, std::string_view ns, std::string_view name);
// 409 unless uid and resourceVersion match those of `old`. "" matches any value.
Failure check_preconditions(const Resource &resource, const Value &old, std::string_view uid,
                            std::string_view version);
// Sets name, uid and creationTimestamp, and drops what clients may not set. 400 or 422.
Failure prepare_create(const Cluster &cluster, const Resource &resource, Value &object, std::string_view ns);
// Keeps the server's fields, and checks preconditions and finalizers. 400, 409 or 422.
Failure prepare_update(const Resource &resource, const Value &old, Value &object);
// `old` with the status of `object`, and with its labels and annotations if the kind allows that.
Value with_status_of(const Resource &resource, const Value &object, const Value &old);
// Increases the generation if anything outside metadata and status has changed.
void count_generation(const Resource &resource, const Value &old, Value &object);
// Sets deletionTimestamp. A repeated deletion can only shorten the grace period.
void mark_deleted(const Resource &resource, Value &object, int64_t grace_s);
// Whether an object that is being deleted has no finalizers and no grace period left.
bool is_finished(const Value &object);

} // namespace kube32::api::metadata
