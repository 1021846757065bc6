// Environments, ConfigMaps and Secrets, the downward API. Errors are worded as the kubelet's.
#include "config.hpp"

#include "status.hpp"
#include "words.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/base/pod_pool.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/platform/system.hpp"

#include <mbedtls/base64.h>

#include <array>
#include <cmath>

namespace kube32::kubelet {

namespace {

// Of a value: here, for the snapshot, and where the pod finds it.
constexpr size_t copies = 4;

// The start of a message about an object that is too large for this node.
std::string about(bool is_secret, const std::string &name) {
    return (is_secret ? "secret \"" : "configmap \"") + name + "\": ";
}

std::string decoded(const std::string &base64) {
    std::string found(base64.size(), '\0');
    size_t size = 0;
    const int code =
        mbedtls_base64_decode(reinterpret_cast<unsigned char *>(found.data()), found.size(), &size,
                              reinterpret_cast<const unsigned char *>(base64.data()), base64.size());
    found.resize(code == 0 ? size : 0);
    return found;
}

} // namespace

// --- ConfigMaps and Secrets

async::Task<const ConfigSource::Keys *> ConfigSource::keys(bool is_secret, std::string name, bool is_optional,
                                                           Obstacle &obstacle) {
    const auto [entry, is_new] = found_.try_emplace({is_secret, name});
    Keys &keys = entry->second;
    if (is_new) {
        const client::Answer answer =
            co_await api_.get(client::path_of("v1", space_, is_secret ? "secrets" : "configmaps", name));
        if (!answer.is(404) && (!answer.ok() || answer.object == nullptr)) {
            obstacle = config_obstacle(answer.ok() ? about(is_secret, name) + answer.why : answer.why);
            is_unanswered = answer.status == 0;
            found_.erase({is_secret, name});
            static const Keys none;
            co_return &none;
        }
        const size_t bytes = copies * (answer.ok() ? answer.object->text_bytes() : 0);
        if (!memory::has_room(memory::Work::queues, bytes)) {
            obstacle = short_of(bytes, platform::heap_largest_free());
            obstacle.message.insert(0, about(is_secret, name));
            found_.erase({is_secret, name});
            static const Keys none;
            co_return &none;
        }
        keys.is_there = answer.ok();
        if (keys.is_there) {
            for (const JsonView value : (*answer.object)["data"]) {
                keys.texts[value.name()] = is_secret ? decoded(value.text()) : value.text();
            }
            for (const JsonView value : (*answer.object)["binaryData"]) {
                keys.binary[value.name()] = decoded(value.text());
            }
        }
    }
    if (!keys.is_there && !is_optional) {
        obstacle = input_obstacle(
            words(is_secret ? text::statuses::secret_missing : text::statuses::configmap_missing, name));
    }
    co_return &keys;
}

async::Task<std::string> ConfigSource::volume_of(const std::string &claim, Obstacle &obstacle) {
    const std::string file = claims_folder + claim;
    const std::string stored(as_text(platform::KeptFile(file).content()));
    client::Answer answer;
    if (stored.empty() || !is_offline) {
        answer = co_await api_.get(client::path_of("v1", space_, "persistentvolumeclaims", claim));
    }
    if (!stored.empty() && answer.status == 0) {
        co_return stored;
    }
    if (!answer.ok() || answer.object == nullptr) {
        obstacle = config_obstacle(answer.is(404) ? words(text::statuses::claim_missing, claim) : answer.why);
        is_unanswered = answer.status == 0 && !is_saved_;
    } else if (!(*answer.object)["status"]["phase"].is("Bound")) {
        obstacle = config_obstacle(words(text::statuses::claim_unbound, claim));
    }
    const std::string volume = obstacle ? std::string() : (*answer.object)["spec"]["volumeName"].text();
    if (!obstacle && volume != stored && platform::keep_file(file, as_bytes(volume))) {
        platform::remove_file(file); // the pod will wait for the control plane
    }
    co_return volume;
}

async::Task<Variables> ConfigSource::env_from(JsonView entry, Obstacle &obstacle) {
    if (is_saved_) {
        co_return given.env_from; // those of all entries together
    }
    Variables found;
    for (const bool is_secret : {false, true}) {
        const JsonView ref = entry[is_secret ? "secretRef" : "configMapRef"];
        if (ref) {
            const std::string prefix = entry["prefix"].text();
            const Keys *all =
                co_await keys(is_secret, ref["name"].text(), ref["optional"].is("true"), obstacle);
            for (const auto &[name, value] : all->texts) {
                found[prefix + name] = given.env_from[prefix + name] = value;
            }
        }
    }
    co_return found;
}

async::Task<std::optional<std::string>> ConfigSource::env(std::string variable, bool is_secret,
                                                          JsonView selector, Obstacle &obstacle) {
    if (is_saved_) {
        const auto had = given.env.find(variable);
        co_return had == given.env.end() ? std::nullopt : std::optional<std::string>(had->second);
    }
    const std::string name = selector["name"].text();
    const std::string key = selector["key"].text();
    const bool is_optional = selector["optional"].is("true");
    const Keys *all = co_await keys(is_secret, name, is_optional, obstacle);
    const auto value = all->texts.find(key);
    if (value != all->texts.end()) {
        given.env[variable] = value->second;
        co_return value->second;
    }
    if (!is_optional && !obstacle) {
        const auto &text = is_secret ? text::statuses::secret_key : text::statuses::configmap_key;
        obstacle = input_obstacle(words(text, key, space_, name));
    }
    co_return std::nullopt;
}

async::Task<Files> ConfigSource::files(std::string volume, bool is_secret, JsonView wanted,
                                       Obstacle &obstacle) {
    if (is_saved_) {
        co_return given.files[volume];
    }
    // In a volume it is secretName, in a projection name.
    const std::string name = wanted["secretName"].text(wanted["name"].text());
    const bool is_optional = wanted["optional"].is("true");
    const Keys *all = co_await keys(is_secret, name, is_optional, obstacle);
    Files every = all->texts;
    every.insert(all->binary.begin(), all->binary.end());
    Files found;
    if (!wanted["items"]) {
        found = std::move(every);
    }
    for (const JsonView item : wanted["items"]) {
        const auto value = every.find(item["key"].text());
        if (value != every.end()) {
            found[item["path"].text()] = value->second;
        } else if (!is_optional && !obstacle) {
            obstacle = input_obstacle(words(text::statuses::volume_key, item["key"].text()));
        }
    }
    for (const auto &[path, content] : found) {
        given.files[volume][path] = content;
    }
    co_return found;
}

async::Task<std::string> ConfigSource::token(client::ObjectPtr pod, JsonView wanted, Obstacle &obstacle) {
    const auto seconds = uint64_t(wanted["expirationSeconds"].number(int64_t(limits::token_seconds)));
    std::string why;
    std::string found = co_await tokens_.token_for(pod, wanted["audience"].text(), seconds, why);
    if (found.empty()) {
        obstacle = config_obstacle(std::move(why));
    }
    co_return found;
}

// --- the environment

namespace {

// Passes the pieces of the expanded value to `put`.
template <class Put> void expand(std::string_view value, const Environment &known, Put put) {
    while (!value.empty()) {
        const size_t dollar = std::min(value.find('$'), value.size());
        put(value.substr(0, dollar));
        value.remove_prefix(dollar);
        const size_t end = value.substr(0, 2) == "$(" ? value.find(')') : value.npos;
        const std::string name(end == value.npos ? std::string_view() : value.substr(2, end - 2));
        const auto found = end == value.npos ? known.own.end() : known.own.find(name);
        if (value.substr(0, 2) == "$$") {
            put("$");
            value.remove_prefix(2);
        } else if (found != known.own.end()) {
            put(found->second);
            value.remove_prefix(end + 1);
        } else if (const auto link = known.links.find(name)) {
            put(*link);
            value.remove_prefix(end + 1);
        } else if (!value.empty()) {
            put(value.substr(0, 1));
            value.remove_prefix(1);
        }
    }
}

size_t expanded_bytes(std::string_view value, const Environment &known) {
    size_t bytes = 0;
    expand(value, known, [&bytes](std::string_view piece) { bytes += piece.size(); });
    return bytes;
}

// Whether a start may make a text of this size.
bool fits_text(size_t bytes, Obstacle &obstacle) {
    if (!obstacle &&
        !(memory::has_free(memory::Work::keeps, bytes) && memory::has_block_anywhere(bytes + 1))) {
        obstacle = short_of(bytes, platform::heap_largest_free());
    }
    return !obstacle;
}

} // namespace

std::string expanded(std::string_view value, const Environment &known) {
    std::string text;
    text.reserve(expanded_bytes(value, known));
    expand(value, known, [&text](std::string_view piece) { text += piece; });
    return text;
}

std::vector<std::string> arguments_of(JsonView container, const Environment &environment) {
    std::vector<std::string> found;
    if (container["command"].size() == 0) {
        found.push_back(container["name"].text());
    }
    for (const std::string_view field : {"command", "args"}) {
        for (const JsonView word : container[field]) {
            found.push_back(expanded(word.text(), environment));
        }
    }
    return found;
}

async::Task<void> fill_environment(client::ObjectPtr pod, JsonView container, ConfigSource &source,
                                   NodeFacts node, Environment &into, Obstacle &obstacle) {
    Variables &found = into.own;
    found["KUBERNETES_SERVICE_HOST"] = "10.96.0.1";
    found["KUBERNETES_SERVICE_PORT"] = "443";
    static_assert(names::service_cidr == "10.96.0.0/16");
    found["HOSTNAME"] = (*pod)["spec"]["hostname"].text(pod->name());
    for (const JsonView entry : container["envFrom"]) {
        const Variables more = co_await source.env_from(entry, obstacle);
        for (const auto &[name, value] : more) {
            found[name] = value;
        }
    }
    for (const JsonView entry : container["env"]) {
        const std::string name = entry["name"].text();
        const JsonView origin = entry["valueFrom"];
        if (!origin) {
            // References can double a value's size with each variable.
            const std::string value = entry["value"].text();
            if (fits_text(expanded_bytes(value, into), obstacle)) {
                found[name] = expanded(value, into);
            }
        } else if (const JsonView field = origin["fieldRef"]) {
            found[name] = field_of(*pod, field["fieldPath"].text(), node, obstacle);
        } else if (const JsonView resource = origin["resourceFieldRef"]) {
            found[name] = resource_of(*pod, resource, container, node, obstacle);
        } else {
            const bool is_secret = bool(origin["secretKeyRef"]);
            const JsonView selector = origin[is_secret ? "secretKeyRef" : "configMapKeyRef"];
            const std::optional<std::string> value = co_await source.env(name, is_secret, selector, obstacle);
            if (value) {
                found[name] = *value;
            }
        }
        if (obstacle) {
            co_return;
        }
    }
    // The run keeps a copy of the variables in one block, and the arguments.
    size_t bytes = into.links.heap_bytes();
    for (const auto &[name, value] : found) {
        bytes += name.size() + value.size();
    }
    for (const std::string_view field : {"command", "args"}) {
        for (const JsonView word : container[field]) {
            bytes += expanded_bytes(word.text(), into);
        }
    }
    fits_text(bytes, obstacle);
}

// --- the downward API

std::string field_of(const client::Object &pod, const std::string &path, const NodeFacts &node,
                     Obstacle &obstacle) {
    const std::string address = pod_address(pod.uid());
    const std::map<std::string_view, std::string> simple{
        {"metadata.name", pod.name()},
        {"metadata.namespace", pod.namespace_()},
        {"metadata.uid", pod.uid()},
        {"spec.nodeName", node.name},
        {"status.hostIP", node.ip},
        {"status.hostIPs", node.ip},
        {"status.podIP", address},
        {"status.podIPs", address},
        {"spec.serviceAccountName", pod["spec"]["serviceAccountName"].text()}};
    if (const auto found = simple.find(path); found != simple.end()) {
        return found->second;
    }
    for (const std::string_view part : {"labels", "annotations"}) {
        std::string whole("metadata.");
        whole += part;
        const JsonView entries = pod["metadata"][part];
        if (path == whole) {
            std::map<std::string, std::string> lines;
            for (const JsonView entry : entries) {
                lines[entry.name()] = entry.json();
            }
            std::string text;
            for (const auto &[name, value] : lines) {
                text += text.empty() ? "" : "\n";
                text += name;
                text += '=';
                text += value;
            }
            return text;
        }
        whole += "['";
        if (path.size() > whole.size() + 2 && path.compare(0, whole.size(), whole) == 0) {
            return entries[path.substr(whole.size(), path.size() - whole.size() - 2)].text();
        }
    }
    obstacle = config_obstacle(words(text::statuses::field_unknown, path));
    return {};
}

std::string resource_of(const client::Object &pod, JsonView reference, JsonView container,
                        const NodeFacts &node, Obstacle &obstacle) {
    const std::string name = reference["containerName"].text();
    for (const std::string_view part : {"initContainers", "containers"}) {
        for (const JsonView other : pod["spec"][part]) {
            container = !name.empty() && other["name"].is(name) ? other : container;
        }
    }
    const std::string wanted = reference["resource"].text();
    const size_t dot = std::min(wanted.find('.'), wanted.size());
    const std::string part = wanted.substr(0, dot);
    const std::string resource = wanted.substr(std::min(dot + 1, wanted.size()));
    std::string otherwise("0"); // what is not limited may have all that the node has
    if (part == "limits" && resource == "memory") {
        otherwise.clear();
        Field(static_cast<unsigned long long>(node.memory_bytes)).append_to(otherwise);
    } else if (part == "limits" && resource == "cpu") {
        otherwise = "1";
    }
    const auto amount = client::amount(container["resources"][part][resource].text(otherwise));
    const auto divisor = client::amount(reference["divisor"].text("1"));
    if ((part != "limits" && part != "requests") || resource.empty() || !amount || !divisor) {
        obstacle = config_obstacle(words(text::statuses::field_unknown, wanted));
        return {};
    }
    constexpr double rounding = 1e-9; // 0.3 / 0.001 is 300, and a little more
    std::string text;
    Field(
        static_cast<unsigned long long>(std::ceil(*amount / (*divisor == 0 ? 1 : *divisor) * (1 - rounding))))
        .append_to(text);
    return text;
}

} // namespace kube32::kubelet
