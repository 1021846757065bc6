// Looks grants up by the names under which pods request them. Grant::none for any other name.
#pragma once

#include "kube32/generated/abi.hpp"

namespace kube32::wasm {

// By a resource, a capability or an annotation.
abi::Grant grant_for(abi::GrantSource source, std::string_view name);

// As k32_need names it: by the grant's name, a capability, or the last part of a resource.
abi::Grant grant_named(std::string_view device);

} // namespace kube32::wasm
