// Gives the modules of running pods native code, in the background. Until it is there, and whenever it cannot
// be, they run as bytecode. Call these only if `wasm::native::is_available`.
#pragma once

#include "kube32/async/loop.hpp"
#include "kube32/wasm/native.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace kube32::kubelet::native_code {

// The Node's annotation, and the field of STATUS.
inline constexpr std::string_view engine_annotation = "kube32.io/engine";
inline constexpr std::string_view engine_fact = "engine";

// Whether a module runs as native code, and if not, why.
struct Engine {
    // Those from `crashed` on are failures.
    enum class State : uint8_t {
        native,
        compiling,
        update_pending,
        disabled,
        crashed,
        probe_failed,
        compiler_limit,
        small_memory,
        no_flash,
        no_memory,
        write_failed,
    };
    static constexpr uint32_t whole_module = UINT32_MAX;

    State state = State::compiling;
    // For `compiler_limit` the function or `whole_module`; for `small_memory` and `no_flash` the bytes
    // needed.
    uint32_t number = 0;

    bool is_failure() const { return state >= State::crashed; }
    // For a pod's condition.
    std::string_view reason() const;
    std::string cause() const;
    bool operator==(const Engine &) const = default;
};

struct Options {
    std::string folder;                    // of the code cache
    std::string firmware;                  // the image's digest
    bool is_on_trial = false;              // nothing runs as native code until `end_trial`
    std::function<void()> on_change;       // of a module's engine, or of `mops`
    std::function<void()> on_failed_probe; // native code has run and miscalculated
};

// Turns native code on, if the board allows it and a probe succeeds. The probe waits for a quiet time, so
// that it delays no output at boot. False on a board that never compiles.
bool start(async::Loop &loop, Options options);
// Runs the probe now if it is due, so that `mops` is known.
void probe_now();
// The firmware is confirmed, so a crash no longer rolls it back.
void end_trial();
// When no pod runs any more.
void stop();
struct Scope {
    ~Scope() {
        if constexpr (wasm::native::is_available) {
            stop();
        }
    }
};

// Whether native code is on: "native" or "bytecode".
std::string_view engine();
// The speed of native code. It is 0 if that is off, and while a module lacks the flash or memory for it.
double mops();
// For an instance with this much memory. Nothing on a board that never compiles.
std::optional<Engine> engine_of(const wasm::Module &module, uint64_t memory_bytes);

// A pod is about to run this module.
void request(const std::shared_ptr<const wasm::Module> &module);
// A module is being loaded, which must not wait for the processor or compete for the flash.
void postpone();
// A pod is frozen, and its downtime must not grow.
void pause();

} // namespace kube32::kubelet::native_code
