// Native code for a session's module, on the emulated Xtensa. The checker sees all of it before it runs.
#pragma once

#include "kube32/wasm/native.hpp"

#include <optional>
#include <string>
#include <vector>

namespace kube32::core {

// A module's file, as a node would store it.
struct NativeFile {
    // Compiles the module. False if it must run as bytecode.
    bool compile(const wasm::Module &module);

    std::vector<uint8_t> bytes;
    wasm::native::Layout layout;
};

class SessionEngine {
  public:
    SessionEngine() = default;
    ~SessionEngine();
    SessionEngine(const SessionEngine &) = delete;
    SessionEngine &operator=(const SessionEngine &) = delete;

    // `name` is `native`, or `alternating` to change engines at each pause. Returns why it cannot be used.
    std::string choose(std::string_view name, const wasm::Module &module);
    // Before a paused call resumes.
    void paused();

  private:
    const wasm::Module *module_ = nullptr;
    wasm::native::Layout layout_;
    MutableBytes place_;
    bool alternates_ = false;
    std::optional<wasm::native::Code> code_;
};

} // namespace kube32::core
