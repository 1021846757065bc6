// The steps that every create, update and delete of a stored object goes through.
//
// `object` is changed in place; after a success it is what was stored, or what a dry run would have stored.
#pragma once

#include "kube32/api/call.hpp"

namespace kube32::api::writes {

// Validates and stores a new object. `server_annotations` are added after validation.
Failure create(Call &call, Value &object, const Value &server_annotations = Value::none());
// Validates `object` and stores it in place of `current`. Deletes it if that removed its last finalizer.
Failure replace(Call &call, const Value &current, Value &object);
// Stores `object` without admission. `current` is null for a new one.
Failure put(Call &call, const Value &current, Value &object);
// 413 if an object of `bytes` is too large to store.
Failure check_size(const Call &call, std::string_view name, size_t bytes);
// Takes a stored object out of the store, without admission.
Failure erase(Call &call, Value &object);
// Deletes a stored object, or marks it as deleted if it has finalizers or a grace period.
Failure remove(Call &call, Value &object, const DeleteOptions &options, bool *is_gone = nullptr);
// Reads a DeleteOptions object, which must outlive `into`, and sets `call.dry_run`.
Failure delete_options_of(Call &call, Value &body, DeleteOptions &into);

} // namespace kube32::api::writes
