// What a container takes along beside its state when it is saved or moved, and takes up again where it goes
// on: its files, its log, what it got from ConfigMaps and Secrets, its saved state, and the pod that it is
// of. Each is a section of the snapshot (docs/internals/formats.md).
#pragma once

#include "log.hpp"
#include "run.hpp"
#include "saved_states.hpp"
#include "status.hpp"
#include "volumes.hpp"

#include "kube32/wasm/state.hpp"

namespace kube32::kubelet {

struct Luggage {
    const client::Object &pod;
    const Record &record;
    const EmptyDirs &empty_dirs;
    const Config &config;
    const Log *log;
    const Log *previous_log;
    const CarriedState *state = nullptr;

    // Puts it beside the state. Returns why it cannot move with all of it; `left` is what it goes without.
    // `oversized` counts the blockers that are about a volume's size.
    std::vector<std::string> pack(Run &into, std::string &left, size_t &oversized) const;
};

// The volumes that fit into a snapshot, the small ones first. `faults` gets a blocker for each of the others.
std::map<std::string, const wasm::MemoryVolume *> volumes_to_save(const EmptyDirs &empty_dirs,
                                                                  std::vector<std::string> &faults);
// The length of CONFIG. A snapshot omits the section if that exceeds k32s_config_bytes.
size_t config_bytes(const Config &config);
std::string config_section(const Config &config);
Error read_config(std::string_view section, Config &into);

// What a run begins with. `config` is nothing if nobody knows what it had: it is read anew then.
struct Unpacked {
    std::optional<Config> config;
    std::vector<LogLine> log;
    std::vector<LogLine> previous_log;
    std::string previous_end; // JSON: lastState.terminated; empty without a run before
    uint32_t restarts = 0;
    std::optional<CarriedState> state;
};

// Reads CONFIG, LOG and STATE. Error of kind refused.
Error unpack(const wasm::Carried &from, Unpacked &into);

} // namespace kube32::kubelet
