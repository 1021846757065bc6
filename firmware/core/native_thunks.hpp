// Recognizes the thunks of bounds checks, for the checker.
#pragma once

#include "../src/wasm/native/routines.hpp"

#include <optional>

namespace kube32::core {

struct Thunk {
    unsigned kind; // the number of an AccessKind
    int32_t offset;
};

// Nothing unless the code at the address covers exactly such an access.
std::optional<Thunk> read_thunk(Bytes file, uint32_t address, const wasm::native::Routines &routines);

} // namespace kube32::core
