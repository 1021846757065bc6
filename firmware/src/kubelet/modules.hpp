// The node's modules by digest: as files, and translated while a pod runs them. A module's bytes are read
// where its file lies.
#pragma once

#include "image_names.hpp"
#include "obstacle.hpp"

#include "kube32/async/signal.hpp"
#include "kube32/client/api.hpp"
#include "kube32/platform/system.hpp"
#include "kube32/wasm/module.hpp"

#include <memory>

namespace kube32::kubelet {

using ModulePtr = std::shared_ptr<const wasm::Module>;

class Modules {
  public:
    // `is_shared`: the files belong to the API server of this board, and are only read.
    Modules(async::Loop &loop, client::Api &api, std::string folder, bool is_shared = false)
        : loop_(loop), api_(api), folder_(std::move(folder)), is_shared_(is_shared), turn_(loop) {}

    // The module of a container. `obstacle` says why there is none. A pod that names no digest gets one.
    async::Task<ModulePtr> load(client::ObjectPtr pod, JsonView container, Obstacle &obstacle,
                                hardware::Card *card = nullptr);
    // The Node's status.images: the largest first.
    std::string images() const;
    // Somebody found the flash full: the modules that no pod has go. False when there were none.
    bool make_room();

  private:
    struct Loaded final : async::Waiter, std::enable_shared_from_this<Loaded> {
        platform::KeptFile file;
        wasm::Module module;
    };
    async::Task<ModulePtr> load(std::string name, std::string &digest, Obstacle &obstacle);
    async::Task<bool> fetch(std::string name, std::string &digest, Obstacle &obstacle);
    async::Task<bool> receive(net::Response &response, std::string &digest, Obstacle &obstacle);
    async::Task<Error> translate(Loaded &into, bool displaces_reserve);
    async::Task<std::string> why_missing(std::string name, std::string digest);
    async::Task<Obstacle> pin(client::ObjectPtr pod, std::string annotation, std::string digest);
    ModulePtr find(const std::string &digest);
    std::string file_of(const std::string &digest) const;
    void make_room(const std::string &digest);
    void note(JsonView image, const std::string &digest);

    async::Loop &loop_;
    client::Api &api_;
    const std::string folder_;
    const bool is_shared_;
    async::Turn turn_;      // one module is fetched and translated at a time
    async::Waiters loaded_; // each leaves when it is destroyed
    ImageNames names_;
};

// The name of the module that an image means; empty if it can mean none.
std::string module_of(std::string_view image);

} // namespace kube32::kubelet
