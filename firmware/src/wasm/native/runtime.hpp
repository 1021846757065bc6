// How an Instance runs its calls in firmware that has native code. The interpreter takes over where a module
// has none.
#pragma once

#include "../execution.hpp"

#include "kube32/wasm/native.hpp"

namespace kube32::wasm::native {

// These stand for `wasm::run`, and take the same Execution.
Trap begin_call(Execution &x, const Module &module, uint32_t function);
Trap resume_call(Execution &x, const Module &module);

// Makes the stack of a paused or failed call what the interpreter would have left. The instance must hold the
// stack. False without memory.
bool show_as_bytecode(Execution &x);

// Before an Execution is destroyed. It may be null.
void forget(const Execution *x);

} // namespace kube32::wasm::native
