// How fast the interpreter is, for the annotation kube32.io/interp-mops, and whether it is right.
#pragma once

#include "kube32/base/error.hpp"
#include "kube32/wasm/module.hpp"

namespace kube32::kubelet {

// The modules of speed.yaml need no more. They may run when pods have most of the pool.
inline constexpr uint32_t probe_memory_bytes = 17 * 1024;

// Million WebAssembly instructions in a second of processor time. Takes `interp_mops_ms`.
double measured_mops();
// The same with `speed::module` already loaded, which may have native code.
double measured_mops(const wasm::Module &module);

// An error when this build of the interpreter gets numbers wrong. Whoever builds has a compiler that no test
// has seen.
Error check_interpreter();
// The same with `speed::check_module` already loaded.
Error check_results(const wasm::Module &module);

} // namespace kube32::kubelet
