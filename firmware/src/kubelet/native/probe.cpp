// Runs the three modules of speed.yaml as native code.
#include "probe.hpp"

#include "../speed.hpp"
#include "stored_code.hpp"

#include "kube32/generated/speed.hpp"
#include "kube32/wasm/instance.hpp"

#include <array>

namespace kube32::kubelet::native_code {

namespace {

using State = Engine::State;

// The host of `speed::calls_module`. It pauses at every poll, and in every other call of its function.
class PausingHost final : public wasm::Host, public wasm::Imports {
  public:
    Error find(std::string_view, std::string_view, Bytes, Bytes, uint16_t &number) const override {
        number = 0;
        return {};
    }
    uint64_t call(uint16_t, const uint32_t *arguments, wasm::PodMemory, wasm::Trap &trap) override {
        calls_++;
        trap = calls_ % 2 == 0 ? wasm::Trap::paused : wasm::Trap::none;
        result_ = uint32_t(~arguments[0]);
        return result_;
    }
    wasm::Trap poll() override { return wasm::Trap::paused; }
    uint64_t result() const { return result_; }

  private:
    unsigned calls_ = 0;
    uint64_t result_ = 0;
};

// As `check_results`.
bool passes_calls(const wasm::Module &module) {
    constexpr unsigned most_pauses = 1000; // wrong code may never return
    PausingHost host;
    wasm::Instance instance;
    if (const Error error = instance.start(module, host, {.memory_limit = probe_memory_bytes})) {
        return error.kind() == ErrorKind::memory;
    }
    std::array<wasm::Value, 1> result{};
    wasm::Trap trap = wasm::Trap::none;
    Error error = instance.call(*module.find(speed::check_called), {}, result, trap);
    for (unsigned pauses = 0; trap == wasm::Trap::paused && pauses < most_pauses; pauses++) {
        error = instance.resume(host.result(), result, trap);
    }
    return !error && trap == wasm::Trap::none && result[0].bits == speed::calls_result;
}

// Compiles a module, and passes it to `passes`.
template <class Test>
Engine run(Bytes content, const std::string &path, FileBorrower &borrower, Test passes) {
    const PausingHost imports;
    wasm::Module module;
    wasm::MemorySource source(content);
    wasm::LoadOptions options;
    options.pod_rules = false;
    options.imports = &imports;
    if (wasm::Module::load(source, options, module)) {
        return {State::no_memory};
    }
    StoredCode code(module, path, borrower);
    while (code.has_work()) {
        code.step(0);
    }
    if (code.engine().state != State::native) {
        return code.engine();
    }
    const uint32_t entries = wasm::native::entries();
    if (!passes(module)) {
        return {State::probe_failed};
    }
    return {wasm::native::entries() != entries ? State::native : State::no_memory};
}

} // namespace

Probe probe(const std::string &folder, const std::string &ending, FileBorrower &borrower) {
    const auto path_of = [&](const char *name) {
        return folder + "/" + std::string(probe_prefix) + name + ending;
    };
    const auto passes_numbers = [](const wasm::Module &module) { return !check_results(module); };
    Probe found{run(speed::check_module, path_of("check"), borrower, passes_numbers)};
    if (found.engine.state == State::native) {
        found.engine = run(speed::calls_module, path_of("calls"), borrower, passes_calls);
    }
    if (found.engine.state == State::native) {
        const auto measures = [&found](const wasm::Module &module) {
            found.mops = measured_mops(module);
            return true;
        };
        found.engine = run(speed::module, path_of("speed"), borrower, measures);
    }
    return found;
}

} // namespace kube32::kubelet::native_code
