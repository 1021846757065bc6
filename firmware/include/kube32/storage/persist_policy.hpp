// Which changes are journalled, and how soon (specification, "Persistence journal").
//
// The class follows from the resource, from what changed and from who writes: nodes and controllers work from
// what is stored, so a second of their writes may be lost and is made again; what is not made again is
// durable before the answer.
#pragma once

#include "kube32/json/json.hpp"

#include <string_view>

namespace kube32 {

// When a change is in the journal: never, within minutes, within a second, before the answer.
enum class Persist : uint8_t { never, heartbeat, controller, durable };

// "/registry/pods/" of "/registry/pods/default/web": the resource of a key.
std::string_view resource_of_key(std::string_view key);

// Whether the class of a write depends on what the object said before.
bool looks_before(std::string_view key, bool agent);

// The class of a write from `before` (nullptr: created) to `after` (nullptr: deleted); `agent`: a node or a
// controller makes it. Where nothing depends on it, `before` need not be parsed.
Persist classify(std::string_view key, const Json *before, const Json *after, bool agent);

} // namespace kube32
