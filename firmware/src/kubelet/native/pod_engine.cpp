// Shows a pod's engine in its condition NativeCode, and records an Event if it has to stay bytecode.
#include "../native_code.hpp"
#include "../pod.hpp"

namespace kube32::kubelet {

namespace {

constexpr events::Words<2> runs_as_bytecode{
    "RunsAsBytecode", "Warning", {"Container \001 runs as bytecode: \002"}};

} // namespace

// The first container that runs as bytecode stands for the pod.
bool PodWorker::update_engine() {
    using State = native_code::Engine::State;
    std::optional<native_code::Engine> engine;
    const Container *shown = nullptr;
    for (const auto &container : containers_) {
        Run *run = container->run();
        const bool is_decided = engine && engine->state != State::native;
        if (run != nullptr && !run->has_ended() && !is_decided) {
            engine = native_code::engine_of(run->module(), run->memory_bytes());
            shown = container.get();
        }
    }
    // Between two runs the condition stays, so that a restart repeats no Event.
    const bool is_shown = engine && record_.engine != nullptr && record_.engine->reason == engine->reason();
    if (!engine || is_shown) {
        return false;
    }
    record_.engine = std::make_unique<EngineRecord>(
        EngineRecord{engine->state == State::native, engine->reason(), engine->cause(), {}});
    if (engine->is_failure()) {
        tell("spec.containers{" + shown->name() + "}", runs_as_bytecode, shown->name(),
             record_.engine->message);
    }
    return true;
}

// The status of a pod that is held for a migration belongs to that protocol.
void PodWorker::report_engine() {
    if (is_started_ && !is_stopping_ && !is_away && !hold && update_engine()) {
        changed();
    }
}

} // namespace kube32::kubelet
