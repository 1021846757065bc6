// Explains why a module runs as bytecode.
#include "../native_code.hpp"

#include "kube32/base/words.hpp"
#include "kube32/generated/messages_code.hpp"

#include <array>

namespace kube32::kubelet::native_code {

std::string_view Engine::reason() const {
    static constexpr std::array<const char *, size_t(State::write_failed) + 1> by_state{
        "Compiled",      "Compiling",   "UpdatePending", "Disabled", "Crashed",    "ProbeFailed",
        "CompilerLimit", "SmallMemory", "NoFlash",       "NoMemory", "WriteFailed"};
    return by_state[size_t(state)];
}

std::string Engine::cause() const {
    switch (state) {
    case State::native:
    case State::compiling:
        break;
    case State::update_pending:
        return words(text::code::native_update_pending);
    case State::disabled:
        return words(text::code::native_disabled);
    case State::crashed:
        return words(text::code::native_crashed);
    case State::probe_failed:
        return words(text::code::native_probe_failed);
    case State::compiler_limit:
        return number == whole_module ? words(text::code::native_module_limit)
                                      : words(text::code::native_function_limit, uint64_t(number));
    case State::small_memory:
        return words(text::code::native_small_memory, uint64_t(number));
    case State::no_flash:
        return words(text::code::native_no_flash, uint64_t(number));
    case State::no_memory:
        return words(text::code::native_no_memory);
    case State::write_failed:
        return words(text::code::native_write_failed);
    }
    return {};
}

} // namespace kube32::kubelet::native_code
