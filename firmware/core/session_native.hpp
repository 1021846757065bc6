// Native code for a session's module, on the emulated Xtensa. The checker sees all of it before it runs.
#pragma once

#include "kube32/wasm/instance.hpp"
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

// Another pod of the node. Its calls overwrite both ends of the shared stack.
class Neighbor final : wasm::Host {
  public:
    explicit Neighbor(size_t stack_bytes);
    void call();

    wasm::Stack stack;

  private:
    uint64_t call(uint16_t, const uint32_t *, wasm::PodMemory, wasm::Trap &) override { return 0; }
    wasm::Trap poll() override { return wasm::Trap::none; }

    wasm::Module module_;
    wasm::Instance instance_;
};

class SessionEngine {
  public:
    SessionEngine() = default;
    ~SessionEngine();
    SessionEngine(const SessionEngine &) = delete;
    SessionEngine &operator=(const SessionEngine &) = delete;

    // `name` is `native`, or `alternating` to change engines at each pause. Returns why it cannot be used.
    std::string choose(std::string_view name, const wasm::Module &module);
    // Makes the module's instance share its stack with a Neighbor, which runs during each pause.
    void share_stack(wasm::Instance::Options &options);
    // Before a paused call resumes.
    void paused();

  private:
    const wasm::Module *module_ = nullptr;
    wasm::native::Layout layout_;
    MutableBytes place_;
    bool alternates_ = false;
    std::optional<Neighbor> neighbor_;
    std::optional<wasm::native::Code> code_;
};

} // namespace kube32::core
