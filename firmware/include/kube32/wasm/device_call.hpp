// A pod's call of a host function that uses the board's hardware.
#pragma once

#include "kube32/wasm/instance.hpp"

namespace kube32::wasm {

enum class AbiFunctionId : uint16_t {
#define K32_ABI_FUNCTION(name, params, result, group, grant) name,
#include "kube32/generated/abi_table.inc"
#undef K32_ABI_FUNCTION
};

// The memory stays valid until the call resumes. The arguments are copied, because other pods use the stack
// meanwhile.
struct DeviceCall {
    static constexpr size_t most_arguments = 8;
    AbiFunctionId function;
    uint32_t arguments[most_arguments];
    PodMemory memory;
};

} // namespace kube32::wasm
