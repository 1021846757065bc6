// A node with a pod and an API server that says what a test wants, in one process and on one loop.
#pragma once

#include "../../src/kubelet/fence.hpp"
#include "../../src/kubelet/services.hpp"
#include "examples_folder.hpp"

#include "kube32/formats/sha256.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/net/server.hpp"
#include "kube32/platform/files.hpp"

#include <cstdlib>
#include <filesystem>
#include <functional>

namespace kube32::kubelet::testing {

// A folder that goes with its owner, in memory where there is such a place: nodes bring what they write to
// the disk.
class Folder {
  public:
    Folder() {
        std::string made = std::filesystem::exists("/dev/shm") ? "/dev/shm" : "/tmp";
        made += "/kube32-XXXXXX";
        path = mkdtemp(made.data()) == nullptr ? std::string() : made;
    }
    ~Folder() { std::filesystem::remove_all(path); }
    Folder(const Folder &) = delete;
    Folder &operator=(const Folder &) = delete;
    std::string path;
};

class ApiServer final : public net::Handler {
  public:
    struct Answer {
        uint32_t status = 200; // 0: none comes, as on a half-open connection
        std::string text = "{}";
    };
    explicit ApiServer(async::Loop &loop) : loop_(loop), server_(loop, *this, nullptr) {
        if (server_.open("127.0.0.1", 0)) {
            std::abort();
        }
    }
    net::Place place() const { return {"127.0.0.1", server_.port(), nullptr, ""}; }

    std::function<Answer(std::string_view method, std::string_view target)> says = [](auto, auto) {
        return Answer();
    };

    async::Task<void> handle(net::Exchange &exchange) override {
        std::string body;
        co_await exchange.read_all(body, limits::api_body_bytes);
        const Answer answer = says(exchange.request.method, exchange.request.target);
        while (answer.status == 0) {
            co_await loop_.sleep(1000);
        }
        co_await exchange.answer(answer.status, "application/json", answer.text);
    }

  private:
    async::Loop &loop_;
    net::Server server_;
};

// What nodes after each other share, and the modules of the examples.
struct World {
    // The pod b/a with the container c, whose module is an example's.
    client::ObjectPtr pod(std::string_view example, std::string_view uid = "u") {
        const std::string name(example);
        const auto wasm = platform::read_file(std::string(examples_folder) + name + "/" + name + ".wasm");
        if (!wasm) {
            std::abort();
        }
        Sha256 hash;
        hash.update(*wasm);
        const std::string digest = hex(hash.finish().value());
        if (platform::write_file(folder.path + "/" + digest + ".wasm", *wasm)) {
            std::abort();
        }
        std::string text = R"({"metadata":{"name":"a","namespace":"b","resourceVersion":"1","uid":")";
        text += uid;
        text += R"(","annotations":{")";
        text += names::ann_topics;
        text += R"(":"topic",")";
        text += names::ann_wasm_sha256;
        text += R"(":")" + digest;
        text += R"("}},"spec":{"nodeName":"node","containers":[{"name":"c","image":"wasm://m"}]}})";
        return client::Object::read(std::move(text));
    }
    // Keeps the pod's module loaded for all nodes that follow.
    async::Task<void> load(client::ObjectPtr object) {
        Obstacle obstacle;
        loaded.push_back(co_await modules.load(object, *(*object)["spec"]["containers"].begin(), obstacle));
    }

    std::vector<ModulePtr> loaded;
    Folder folder;
    Folder cache;
    async::Loop loop;
    ApiServer server{loop};
    client::Api api{loop, server.place(), "", "test"};
    Modules modules{loop, api, folder.path, false, {cache.path + "/code", "firmware"}};
};

class LoneNode final : public Surroundings {
  public:
    explicit LoneNode(World &shared)
        : world(shared), publishers_(shared.loop, {[](std::string, std::string, std::string, std::string,
                                                      std::string) -> async::Task<void> { co_return; }}) {}

    // Starts the pod; the result is true once it takes calls.
    PodPtr start(const client::ObjectPtr &object) {
        const auto pod = std::make_shared<PodWorker>(node, object);
        registry.put(pod);
        pod->start();
        return pod;
    }
    static async::Task<void> has_begun(async::Loop &loop, PodPtr pod) {
        while (pod->run() == nullptr || !pod->run()->has_begun()) {
            co_await loop.sleep(1);
        }
    }

    PublisherPtr publisher(const std::string &space, const std::string &uid) override {
        return publishers_.of(space, uid);
    }
    int32_t subscribers(std::string_view, std::string_view) override { return 0; }
    async::Task<int32_t> ask_service(std::string, std::string, wasm::ServiceCall, proxy::Transfer &, uint32_t,
                                     std::string &) override {
        co_return abi::K32_ERR_HOSTUNREACH;
    }
    proxy::ServiceLinks service_variables(std::string_view) override { return {}; }
    bool lease_is_fresh() override { return is_fresh; }
    wasm::ChannelHub &channels() override { return channels_; }

    World &world;
    bool is_fresh = true;
    Events events{world.loop, world.api, "node"};
    AccountTokens tokens{world.loop, world.api};
    Node node{world.loop,
              world.api,
              world.modules,
              *this,
              events,
              tokens,
              {"node", "127.0.0.1", limits::node_memory_bytes},
              world.folder.path,
              [] { return limits::node_memory_bytes; }};
    Registry registry;
    Services services{
        world.loop, world.api, registry, tokens, "node", "127.0.0.1", world.folder.path + "/routes.json"};

  private:
    wasm::ChannelHub channels_;
    Publishers publishers_;
};

} // namespace kube32::kubelet::testing
