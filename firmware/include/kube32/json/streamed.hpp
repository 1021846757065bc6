// Uses of a packed value that do not need an unchecked copy of its text, whose size a user chooses.
#pragma once

#include "kube32/json/view.hpp"

#include <optional>

namespace kube32 {

// A hash of `value.json()`.
uint64_t json_hash(JsonView value);
// Whether `text` starts with `value.json()`.
bool starts_with_json(std::string_view text, JsonView value);
// `value.json()`, or nothing if memory is short.
std::optional<std::string> checked_json(JsonView value);

} // namespace kube32
