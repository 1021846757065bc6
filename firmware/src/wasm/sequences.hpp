// What a reader of finished bytecode needs to know about superinstructions.
#pragma once

namespace kube32::wasm {

// The op of the instruction that has this handler: the handler's own, or the first of its superinstruction.
unsigned first_op(unsigned handler);

} // namespace kube32::wasm
