// What a chip does for pods' native code. Only firmware with the component native-code has these functions.
#pragma once

#include "kube32/base/bytes.hpp"

#include <cstdint>

namespace kube32 {
class FileBorrower;
} // namespace kube32

namespace kube32::platform {

// `crashed`: this firmware has crashed in native code.
enum class NativeCodePermit : uint8_t { granted, no_psram, disabled, crashed };
NativeCodePermit native_code_permit();

// The address at which the content of a KeptFile can be executed, or 0. It discards what the instruction
// cache has of an earlier file in that place.
uintptr_t make_executable(Bytes content);

// See FlashFiles::lend.
void lend_file(Bytes content, FileBorrower &borrower);

} // namespace kube32::platform
