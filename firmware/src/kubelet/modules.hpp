// The node's modules by digest: as files, and loaded while a pod runs them. A module's bytes and its
// translated code are read where their files lie.
#pragma once

#include "code_cache.hpp"
#include "image_names.hpp"
#include "load_reservation.hpp"
#include "obstacle.hpp"
#include "program.hpp"

#include "kube32/async/signal.hpp"
#include "kube32/async/tasks.hpp"
#include "kube32/client/api.hpp"
#include "kube32/platform/system.hpp"
#include "kube32/wasm/module.hpp"

#include <memory>

namespace kube32::kubelet {

using ModulePtr = std::shared_ptr<const wasm::Module>;

class Modules {
  public:
    // `is_shared`: the files belong to the API server of this board, and are only read.
    Modules(async::Loop &loop, client::Api &api, std::string folder, bool is_shared = false,
            CodeCache::Options code = {})
        : loop_(loop), api_(api), folder_(std::move(folder)), is_shared_(is_shared),
          code_(loop, std::move(code)), turn_(loop), preloads_(loop) {}

    // The module of a container. `obstacle` says why there is none. A pod that names no digest gets one.
    async::Task<ModulePtr> load(client::ObjectPtr pod, JsonView container, Obstacle &obstacle,
                                hardware::Card *card = nullptr);
    // Loads the module of a pod that is about to start here, and keeps it loaded for a while.
    async::Task<Obstacle> preload(std::string image, std::string digest, hardware::Card *card);
    // Makes `program` the stored Python program with this digest, or nullptr if the digest is empty.
    async::Task<Obstacle> load_program(std::string digest, ProgramPtr &program);
    // The modules' files, whose names begin with the digest. On flash, this reads every key of the journal.
    std::vector<platform::FolderEntry> stored() const { return platform::folder_entries(folder_); }
    // A module of this size takes long to load, and its tables need large blocks of the heap.
    static constexpr uint64_t large_bytes = 65536;
    // The Node's status.images: the largest first.
    std::string images() const;
    // Somebody found the flash full: the modules that no pod has go. False when there were none.
    bool make_room();

    // Whether a module or program must stay in the store, although it is not loaded.
    std::function<bool(std::string_view digest)> is_needed = [](std::string_view) { return false; };

  private:
    struct Loaded final : async::Waiter, std::enable_shared_from_this<Loaded>, MappedModule {};
    async::Task<ModulePtr> obtain(const std::string &image, std::string &digest, Obstacle &obstacle,
                                  hardware::Card *card);
    async::Task<void> keep_loaded(ModulePtr module);
    async::Task<ModulePtr> load(std::string image, std::string &digest, Obstacle &obstacle,
                                LoadReservation &reservation);
    void reserve_if_large(const std::string &digest, LoadReservation &reservation) const;
    async::Task<bool> fetch(std::string image, const std::string &folder, std::string &digest,
                            Obstacle &obstacle);
    async::Task<bool> receive(net::Response &response, const std::string &folder, std::string &digest,
                              Obstacle &obstacle);
    async::Task<Error> translate(Loaded &into, const std::string &digest);
    async::Task<std::string> why_missing(std::string image, std::string digest);
    async::Task<Obstacle> pin(std::string path, std::string uid, std::string annotation, std::string digest);
    ModulePtr find(const std::string &digest);
    std::string file_of(const std::string &digest) const;
    void evict(size_t most_kept, std::string_view spared = {});
    // Programs have their own, so that they do not displace cached modules.
    std::string program_folder() const { return is_shared_ ? folder_ : folder_ + "-programs"; }
    void evict_programs();
    void note(std::string_view quoted_image, const std::string &digest);

    async::Loop &loop_;
    client::Api &api_;
    const std::string folder_;
    const bool is_shared_;
    bool has_reservation_ = false;
    CodeCache code_;
    async::Turn turn_;      // one module is fetched and translated at a time
    async::Waiters loaded_; // each leaves when it is destroyed
    ImageNames names_;
    async::Tasks preloads_;
};

// The name of the module that an image means; empty if it can mean none.
std::string module_of(std::string_view image);

} // namespace kube32::kubelet
