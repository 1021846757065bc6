// A session's module, its instance and all that these need. The WebAssembly spec suite's own imports are
// there too.
#pragma once

#include "session_native.hpp"
#include "wasm_session.hpp"

#include <optional>

namespace kube32::core {

// The pod ABI's functions and those of module spectest, which do nothing.
class Session::SpecImports final : public wasm::Imports {
  public:
    static constexpr uint16_t nothing = 0xFFFE;
    Error find(std::string_view module, std::string_view name, Bytes params, Bytes results,
               uint16_t &number) const override;
};

class Session::SpecHost final : public wasm::Host {
  public:
    explicit SpecHost(wasm::PodServices &services) : pod(services) {}
    uint64_t call(uint16_t number, const uint32_t *arguments, wasm::PodMemory memory,
                  wasm::Trap &trap) override {
        return number == SpecImports::nothing ? 0 : pod.call(number, arguments, memory, trap);
    }
    wasm::Trap poll() override { return pod.poll(); }
    void call_ended() override { pod.call_ended(); }
    wasm::PodHost pod;
};

struct Session::Loaded {
    Loaded(uint32_t most_looks, uint32_t slice, bool claim) : node(most_looks, slice, claim), host(node) {}
    SessionNode node;
    SpecHost host;
    std::vector<uint8_t> content; // of a module that is used where it lies
    wasm::Module module;
    SessionEngine engine;
    wasm::Instance instance;
    std::optional<wasm::Pod> pod;
    wasm::Trap last_trap = wasm::Trap::none; // of the command `call`
};

} // namespace kube32::core
