// The pod ABI as a module meets it: what it may import from `env` and WASI, and which exports make a pod of
// it.
#pragma once

#include "kube32/generated/abi.hpp"
#include "kube32/wasm/module.hpp"

namespace kube32::wasm {

inline constexpr uint16_t abi_functions = 0
#define K32_ABI_FUNCTION(name, params, result, group, grant) +1
#include "kube32/generated/abi_table.inc"
#undef K32_ABI_FUNCTION
    ;

// Knows the functions of the contract by name and type. One that nobody knows is missing: the pod runs as
// long as it does not call it.
class AbiImports final : public Imports {
  public:
    Error find(std::string_view module, std::string_view name, Bytes params, Bytes results,
               uint16_t &number) const override;
};

// Whether the exports have the ABI's types, and one of them makes a pod.
Error check_exports(const Module &module);

// The entry point, the first in the order _start, app_main, main; empty for a pod that takes calls.
std::string_view entry_point(const Module &module);

// The export that the node calls to run static constructors; empty if there is none.
std::string_view constructor(const Module &module);

// Whether the module imports WASI's args_get.
bool reads_arguments(const Module &module);

// Whether it imports a function for files, blobs or assets, or one that asks for the card. Other pods need no
// records for those.
bool may_use_files(const Module &module);

} // namespace kube32::wasm
