// What a container gets from ConfigMaps, Secrets and its pod's own object: its environment, and files.
#pragma once

#include "account_tokens.hpp"
#include "obstacle.hpp"
#include "packed_variables.hpp"

#include "kube32/async/task.hpp"
#include "kube32/client/api.hpp"

#include <map>
#include <optional>
#include <string>

namespace kube32::kubelet {

using Variables = std::map<std::string, std::string>;
using Files = std::map<std::string, std::string>; // by their paths below a volume

// What came from ConfigMaps and Secrets. It moves with the container.
struct Config {
    Variables env_from;
    Variables env;
    std::map<std::string, Files> files; // by volume
};

// Reads ConfigMaps and Secrets, each once for one start. A container that goes on from a snapshot gets what
// it had, whatever became of the objects since.
class ConfigSource {
  public:
    ConfigSource(client::Api &api, AccountTokens &tokens, std::string space)
        : api_(api), tokens_(tokens), space_(std::move(space)) {}
    ConfigSource(client::Api &api, AccountTokens &tokens, std::string space, Config had)
        : given(std::move(had)), api_(api), tokens_(tokens), space_(std::move(space)), is_saved_(true) {}

    Config given;
    bool is_unanswered = false; // the API server could not be reached
    // Where the names of bound volumes are stored, and whether they are used without asking the API server.
    std::string claims_folder;
    bool is_offline = false;
    // Whether it has read a ConfigMap or Secret from the API server, or found one missing.
    bool has_asked() const { return !found_.empty(); }

    // The variables of an entry of envFrom.
    async::Task<Variables> env_from(JsonView entry, Obstacle &obstacle);
    // The variable that names a key; nothing if that is optional and missing.
    async::Task<std::optional<std::string>> env(std::string variable, bool is_secret, JsonView selector,
                                                Obstacle &obstacle);
    // The files of a configMap or secret volume.
    async::Task<Files> files(std::string volume, bool is_secret, JsonView wanted, Obstacle &obstacle);

    // The name of the volume that a claim is bound to.
    async::Task<std::string> volume_of(const std::string &claim, Obstacle &obstacle);
    // A token of the pod's ServiceAccount.
    async::Task<std::string> token(client::ObjectPtr pod, JsonView wanted, Obstacle &obstacle);

  private:
    struct Keys {
        Files texts;
        Files binary; // become files, not variables
        bool is_there = false;
    };
    async::Task<const Keys *> keys(bool is_secret, std::string name, bool is_optional, Obstacle &obstacle);

    client::Api &api_;
    AccountTokens &tokens_;
    const std::string space_;
    const bool is_saved_ = false;
    std::map<std::pair<bool, std::string>, Keys> found_;
};

// Adds the container's own variables.
async::Task<void> fill_environment(client::ObjectPtr pod, JsonView container, ConfigSource &source,
                                   NodeFacts node, Environment &into, Obstacle &obstacle);

// The container's argv: its command, or else its name, then its args. $(NAME) is replaced.
std::vector<std::string> arguments_of(JsonView container, const Environment &environment);

// Replaces $(NAME) by the variable, if there is one, and $$ by $.
std::string expanded(std::string_view value, const Environment &known);

// The downward API: what a fieldRef names, and a resourceFieldRef.
std::string field_of(const client::Object &pod, const std::string &path, const NodeFacts &node,
                     Obstacle &obstacle);
std::string resource_of(const client::Object &pod, JsonView reference, JsonView container,
                        const NodeFacts &node, Obstacle &obstacle);

} // namespace kube32::kubelet
