// Readable names for Rust symbols, legacy (_ZN) and v0 (_R): the path, without generic arguments and hashes.
#pragma once

#include <string>
#include <string_view>

namespace kube32::wasm {

// The readable name, cut to length. Other and malformed symbols stay as they are. A symbol may be as long as
// its module: only what is shown gets copied.
std::string demangled(std::string_view symbol);

} // namespace kube32::wasm
