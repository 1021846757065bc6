// An instance's call in native code, and its transfer between the engines.
#pragma once

#include "../execution.hpp"
#include "conventions.hpp"

#include "kube32/wasm/native.hpp"

namespace kube32::wasm::native {

// There is one for each instance that has met its module's Code.
struct State {
    Execution &x;
    Code &code;
    State *next = nullptr;
    bool has_frames = false;     // the stack holds a call in native form, which is paused or has failed
    bool stays_bytecode = false; // the current call could not be transferred
    bool has_stray_frame =
        false;               // a frame of its C stack was outside the memory, so it no longer runs natively
    bool is_polling = false; // the call continues at a fuel check
    const Unit *exit = nullptr; // the bytecode that its outermost function returns to
    std::array<uint32_t, 16> registers{};
};

inline uint32_t number_of(const void *pointer) {
    return uint32_t(reinterpret_cast<uintptr_t>(pointer));
}
template <class T> T *pointer_to(uint32_t number) {
    return reinterpret_cast<T *>(uintptr_t(number));
}

// The entries of the file, by function, imports first.
std::span<const Entry> entries_of(const Code &code);
// The function that a return address lies in, among those that the module defines.
uint32_t function_at(const Code &code, uint32_t address);

// Both change nothing if they fail.
bool transfer_to_bytecode(State &state);
bool transfer_to_native(State &state);

} // namespace kube32::wasm::native
