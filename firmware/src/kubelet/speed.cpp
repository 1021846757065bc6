// Runs the contract's module (speed.yaml) for a moment.
#include "speed.hpp"

#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/speed.hpp"
#include "kube32/platform/steady_cluster.hpp"
#include "kube32/platform/system.hpp"
#include "kube32/wasm/instance.hpp"

#include <array>

namespace kube32::kubelet {

namespace {

class Nobody final : public wasm::Host {
  public:
    uint64_t call(uint16_t, const uint32_t *, wasm::PodMemory, wasm::Trap &) override { return 0; }
    wasm::Trap poll() override { return wasm::Trap::none; }
};

} // namespace

double measured_mops() {
    wasm::MemorySource source(speed::module);
    wasm::Module module;
    return wasm::Module::load(source, {}, module) ? 0 : measured_mops(module);
}

double measured_mops(const wasm::Module &module) {
    Nobody host;
    wasm::Instance instance;
    Error error = instance.start(module, host, {.memory_limit = probe_memory_bytes});
    const wasm::Export *tick = error ? nullptr : module.find(speed::called);
    const std::array<wasm::Value, 1> argument{{{0x7F, 0}}}; // an i32
    std::array<wasm::Value, 1> result{};
    uint64_t calls = 0;
    // What others take of the machine now says nothing of how fast it is.
    const uint64_t begun = platform::processor_ns();
    // A test starts its nodes many times, and its pods take no virtual time at any speed.
    const uint64_t wanted_ns = limits::interp_mops_ms * (platform::is_cluster_steady ? 50000 : 1000000);
    uint64_t passed = 0;
    while (tick != nullptr && passed < wanted_ns) {
        wasm::Trap trap = wasm::Trap::none;
        error = instance.call(*tick, argument, result, trap);
        calls++;
        passed = platform::processor_ns() - begun;
    }
    return passed == 0 ? 0 : double(calls * speed::iterations * speed::instructions) * 1000 / double(passed);
}

Error check_interpreter() {
    wasm::MemorySource source(speed::check_module);
    wasm::Module module;
    if (const Error error = wasm::Module::load(source, {.pod_rules = false}, module)) {
        return error.kind() == ErrorKind::memory ? Error()
                                                 : Error::of(ErrorKind::refused, text::board::miscomputes);
    }
    return check_results(module);
}

Error check_results(const wasm::Module &module) {
    Nobody host;
    wasm::Instance instance;
    Error error = instance.start(module, host, {.memory_limit = probe_memory_bytes});
    if (error.kind() == ErrorKind::memory) { // pods will say so
        return {};
    }
    std::array<wasm::Value, 1> result{};
    wasm::Trap trap = wasm::Trap::none;
    error = error ? std::move(error) : instance.call(*module.find(speed::check_called), {}, result, trap);
    return !error && trap == wasm::Trap::none && result[0].bits == speed::check_result
               ? Error()
               : Error::of(ErrorKind::refused, text::board::miscomputes);
}

} // namespace kube32::kubelet
