// Gives the modules of running pods native code, in the background. Until it is there, and whenever it cannot
// be, they run as bytecode. Call these only if `wasm::native::is_available`.
#pragma once

#include "kube32/async/loop.hpp"
#include "kube32/wasm/native.hpp"

#include <memory>
#include <string>

namespace kube32::kubelet::native_code {

// The Node's annotation, and the field of STATUS.
inline constexpr std::string_view engine_annotation = "kube32.io/engine";
inline constexpr std::string_view engine_fact = "engine";

struct Probe {
    double mops = 0; // 0 if native code is off
    Error error;     // native code has run and miscalculated
};

// Turns native code on, if the board allows it and a probe succeeds. `folder` is that of the code cache, and
// `firmware` the image's digest.
Probe start(async::Loop &loop, const std::string &folder, const std::string &firmware);
// When no pod runs any more.
void stop();
struct Scope {
    ~Scope() {
        if constexpr (wasm::native::is_available) {
            stop();
        }
    }
};
// "native" or "bytecode".
std::string_view engine();

// A pod is about to run this module.
void request(const std::shared_ptr<const wasm::Module> &module);
// A module is being loaded, which must not wait for the processor or compete for the flash.
void postpone();
// A pod is frozen, and its downtime must not grow.
void pause();

} // namespace kube32::kubelet::native_code
