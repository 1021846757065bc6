// What a pod's containers find in their files. Claims are on the node's storage, the rest is in memory.
#pragma once

#include "config.hpp"
#include "program.hpp"

#include "kube32/wasm/memory_volume.hpp"

#include <map>
#include <memory>
#include <vector>

namespace kube32::kubelet {

// The emptyDir volumes of a pod. Its containers share them, and they outlast a container's runs.
using EmptyDirs = std::map<std::string, std::unique_ptr<wasm::MemoryVolume>>;
// Of an entry of FILES or CONFIG: its kind and two lengths.
inline constexpr size_t entry_overhead_bytes = 7;
// Together they hold no more than a snapshot does, unless the pod may move without them.
EmptyDirs empty_dirs_of(const client::Object &pod);

// The files of one run of a container.
class Mounted {
  public:
    // Mounts what the container asks for. `obstacle` names the volume that cannot be had.
    static async::Task<std::unique_ptr<Mounted>> make(client::ObjectPtr pod, ProgramPtr program,
                                                      JsonView container, EmptyDirs &empty_dirs,
                                                      ConfigSource &source, NodeFacts node,
                                                      const Environment &environment, Obstacle &obstacle);

    // Adds the file terminationMessagePath.
    void add_last_words(JsonView container);

    wasm::FileTable table() const { return wasm::FileTable(mounts_); }
    // Whether something of it may change while the container runs.
    bool can_change() const { return !projected_.empty(); }
    // Looks at ConfigMaps, Secrets and the pod again. What cannot be read now stays as it is.
    // Returns whether a file has changed.
    async::Task<bool> renew(client::ObjectPtr pod, ProgramPtr program, ConfigSource &source, NodeFacts node);
    // What the container has written to its file terminationMessagePath.
    std::string last_words();

  private:
    // A volume whose files are given to the pod. A mount with a subPath keeps what it has.
    struct Projected {
        std::string name;
        GivenVolume *volume;
        size_t file_count;
    };
    wasm::Volume *keep(std::unique_ptr<wasm::Volume> volume);
    async::Task<void> mount(client::ObjectPtr pod, JsonView mount, JsonView volume, EmptyDirs &empty_dirs,
                            ConfigSource &source, NodeFacts node, const Environment &environment,
                            Obstacle &obstacle);

    ProgramPtr program_;
    std::vector<wasm::Mount> mounts_;
    std::vector<std::unique_ptr<wasm::Volume>> volumes_;
    std::vector<Projected> projected_;
    wasm::MemoryVolume *last_words_ = nullptr;
};

} // namespace kube32::kubelet
