// A pod's call of a host function that uses the board's hardware.
#pragma once

#include "kube32/wasm/instance.hpp"

namespace kube32::wasm {

enum class AbiFunctionId : uint16_t {
#define K32_ABI_FUNCTION(name, params, result, group, grant) name,
#include "kube32/generated/abi_table.inc"
#undef K32_ABI_FUNCTION
};

// Arguments and memory stay valid until the call resumes.
struct DeviceCall {
    AbiFunctionId function;
    const uint32_t *arguments;
    PodMemory memory;
};

} // namespace kube32::wasm
