// Verifies a file of native code without trusting the generator. Tests run it on all code that they compile.
//
// In each function, every jump reaches an instruction, every loop and call uses fuel, every access of memory
// is covered by a check, and the frame, the return address and the caller's registers are respected. The
// shared routines are the same for all modules, and are tested by running them.
#pragma once

#include "kube32/wasm/native.hpp"

#include <string>

namespace kube32::core {

// The first violation, or an empty string.
std::string check_native_code(const wasm::Module &module, Bytes file, const wasm::native::Layout &layout);

} // namespace kube32::core
