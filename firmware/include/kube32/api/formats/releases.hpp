// The version window: tools, control plane and nodes may differ by one minor release, in either direction.
#pragma once

#include <cstdint>
#include <string_view>

namespace kube32::api {

// A number that rises by one with each minor release; negative if the version is unreadable.
int64_t release_of(std::string_view version);
// Whether `version` is of an older minor release than `other`. False if either is unreadable.
bool is_before(std::string_view version, std::string_view other);
// Whether the version is readable, and more than one minor release from this firmware's.
bool is_outside_window(std::string_view version);

} // namespace kube32::api
