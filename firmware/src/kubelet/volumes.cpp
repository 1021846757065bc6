// emptyDir, configMap, secret, downwardAPI and projected volumes, and those on the node's storage.
#include "volumes.hpp"

#include "storage/layout.hpp"
#include "words.hpp"

#include "kube32/generated/board.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_card.hpp"
#include "kube32/generated/names.hpp"

#include <algorithm>

namespace kube32::kubelet {

namespace {

constexpr std::string_view words_file = "message";

// A file or folder of a volume, as a volume.
class Part final : public wasm::Volume {
  public:
    Part(wasm::Volume &whole, std::string path) : whole_(whole), path_(std::move(path)) {}
    wasm::FileKind look(std::string_view path) override { return whole_.look(below(path)); }
    std::unique_ptr<wasm::File> open(std::string_view path) override { return whole_.open(below(path)); }
    int32_t create(std::string_view path) override { return whole_.create(below(path)); }
    int32_t remove(std::string_view path) override { return whole_.remove(below(path)); }
    int32_t list(std::string_view path, std::vector<std::string> &names) override {
        return whole_.list(below(path), names);
    }
    int32_t make_directory(std::string_view path) override { return whole_.make_directory(below(path)); }
    int32_t rename(std::string_view from, std::string_view to, size_t spare_bytes) override {
        return whole_.rename(below(from), below(to), spare_bytes);
    }
    wasm::VolumeSpace space() override { return whole_.space(); }

  private:
    std::string below(std::string_view path) const {
        std::string whole(path_);
        whole += path.empty() ? "" : "/";
        whole += path;
        return whole;
    }
    wasm::Volume &whole_;
    const std::string path_;
};

bool leaves_volume(const std::string &path) {
    const std::string whole = "/" + path + "/";
    return path.substr(0, 1) == "/" || whole.find("/../") != whole.npos || path.find('\0') != path.npos;
}

bool is_projected(JsonView volume) {
    return volume["configMap"] || volume["secret"] || volume["downwardAPI"] || volume["projected"];
}

// What a volume, or a source of a projected one, is to hold.
async::Task<Files> files_of(client::ObjectPtr pod, std::string name, JsonView volume, ConfigSource &source,
                            NodeFacts node, Obstacle &obstacle) {
    Files found;
    for (const bool is_secret : {false, true}) {
        const JsonView wanted = volume[is_secret ? "secret" : "configMap"];
        if (wanted) {
            found = co_await source.files(name, is_secret, wanted, obstacle);
        }
    }
    for (const JsonView item : volume["downwardAPI"]["items"]) {
        const JsonView field = item["fieldRef"];
        found[item["path"].text()] =
            field ? field_of(*pod, field["fieldPath"].text(), node, obstacle)
                  : resource_of(*pod, item["resourceFieldRef"], JsonView(), node, obstacle);
    }
    for (const JsonView part : volume["projected"]["sources"]) {
        if (const JsonView token = part["serviceAccountToken"]) {
            const std::string path = token["path"].text();
            found[path] = co_await source.token(pod, token, obstacle);
        }
        const Files more = co_await files_of(pod, name, part, source, node, obstacle);
        for (const auto &[path, content] : more) {
            found[path] = content;
        }
    }
    for (const auto &[path, content] : found) {
        if (leaves_volume(path)) {
            obstacle = config_obstacle(words(text::statuses::volume_path, name, path));
        }
    }
    co_return found;
}

void fill(wasm::MemoryVolume &volume, const Files &files) {
    volume.clear();
    for (const auto &[path, content] : files) {
        volume.put(path, content);
    }
}

bool has_contents(wasm::MemoryVolume &volume, const Files &files) {
    for (const auto &[path, content] : files) {
        const std::string *found = volume.content(path);
        if (found == nullptr || *found != content) {
            return false;
        }
    }
    return true;
}

} // namespace

EmptyDirs empty_dirs_of(const client::Object &pod) {
    EmptyDirs found;
    for (const JsonView volume : pod["spec"]["volumes"]) {
        if (volume["emptyDir"]) {
            const auto asked = client::quantity(volume["emptyDir"]["sizeLimit"].text());
            found[volume["name"].text()] = std::make_unique<wasm::MemoryVolume>(
                std::min<uint64_t>(asked.value_or(UINT64_MAX), limits::pod_empty_dir_bytes),
                limits::pod_empty_dir_files);
        }
    }
    const auto group = std::make_shared<wasm::MemoryVolume::Group>();
    group->most_bytes =
        pod.annotation(names::ann_empty_dir) == "Discard" ? UINT64_MAX : uint64_t(limits::k32s_files_bytes);
    for (const auto &[name, volume] : found) {
        volume->join(group, entry_overhead_bytes + name.size() + 1);
    }
    return found;
}

wasm::Volume *Mounted::keep(std::unique_ptr<wasm::Volume> volume) {
    volumes_.push_back(std::move(volume));
    return volumes_.back().get();
}

async::Task<std::unique_ptr<Mounted>> Mounted::make(client::ObjectPtr pod, ProgramPtr program,
                                                    JsonView container, EmptyDirs &empty_dirs,
                                                    ConfigSource &source, NodeFacts node,
                                                    const Environment &environment, Obstacle &obstacle) {
    auto made = std::make_unique<Mounted>();
    made->program_ = std::move(program);
    for (const JsonView mount : container["volumeMounts"]) {
        const std::string name = mount["name"].text();
        JsonView volume;
        for (const JsonView other : (*pod)["spec"]["volumes"]) {
            volume = other["name"].is(name) ? other : volume;
        }
        if (!volume) {
            obstacle =
                config_obstacle(words(text::statuses::volume_missing, mount["mountPath"].text(), name), true);
            co_return nullptr;
        }
        co_await made->mount(pod, mount, volume, empty_dirs, source, node, environment, obstacle);
        if (obstacle) {
            if (!obstacle.is_lasting) { // as in Kubernetes, a wrong subPath is an error of the container
                obstacle.kind = Obstacle::Kind::mount;
            }
            obstacle.volume = name;
            co_return nullptr;
        }
    }
    // A container that mounts no claim still finds the files of the pod's first one. It waits for a card
    // to be inserted, but not for foreign data in flash to be erased.
    const bool expects_storage = node.card != nullptr && (!node.card->is_flash() || node.card->is_mounted());
    for (const JsonView volume : (*pod)["spec"]["volumes"]) {
        if (volume["persistentVolumeClaim"] && expects_storage && made->table().claim() == nullptr) {
            co_await made->mount(pod, JsonView(), volume, empty_dirs, source, node, environment, obstacle);
            if (obstacle) {
                obstacle.kind = Obstacle::Kind::mount;
                obstacle.volume = volume["name"].text();
                co_return nullptr;
            }
        }
    }
    co_return made;
}

void Mounted::add_last_words(JsonView container) {
    const std::string path = container["terminationMessagePath"].text();
    if (!path.empty()) { // a volume at the same path goes before it
        auto file = std::make_unique<wasm::MemoryVolume>(limits::pod_last_words_bytes);
        last_words_ = file.get();
        keep(std::move(file));
        mounts_.push_back({path, keep(std::make_unique<Part>(*last_words_, std::string(words_file)))});
    }
}

async::Task<void> Mounted::mount(client::ObjectPtr pod, JsonView mount, JsonView volume,
                                 EmptyDirs &empty_dirs, ConfigSource &source, NodeFacts node,
                                 const Environment &environment, Obstacle &obstacle) {
    const std::string name = volume["name"].text();
    std::string below = mount["subPath"].text();
    if (const JsonView wanted = mount["subPathExpr"]) {
        below = expanded(wanted.text(), environment);
        if (below.find("$(") != below.npos) {
            obstacle = config_obstacle(words(text::statuses::sub_path_variable, wanted.text()), true);
            co_return;
        }
    }
    if (leaves_volume(below)) {
        obstacle = config_obstacle(words(text::statuses::volume_path, name, below), true);
        co_return;
    }
    while (!below.empty() && below.back() == '/') {
        below.pop_back();
    }
    wasm::Volume *whole = nullptr;
    const bool is_given = is_projected(volume);
    if (is_given) {
        const Files files = co_await files_of(pod, name, volume, source, node, obstacle);
        if (obstacle) {
            co_return;
        }
        auto made = std::make_unique<GivenVolume>();
        made->program = program_;
        fill(made->files, files);
        if (below.empty()) {
            projected_.push_back({name, made.get(), files.size()});
        }
        whole = keep(std::move(made));
    } else if (const auto own = empty_dirs.find(name); own != empty_dirs.end()) {
        whole = own->second.get();
        if (!below.empty() && whole->look(below) == wasm::FileKind::none) {
            own->second->put(below + "/", "");
        }
    } else {
        const bool is_storage = storage::is_stored(volume);
        if constexpr (board::has_node_storage) {
            if (is_storage && node.card != nullptr && node.card->is_mounted()) {
                std::string directory =
                    co_await storage::directory_of(*node.card, *pod, volume, below, source, obstacle);
                bool is_read_only = mount["readOnly"].is("true");
                for (const JsonView member : volume) {
                    is_read_only = is_read_only || member["readOnly"].is("true");
                }
                mounts_.push_back({mount["mountPath"].text("/volumes/" + name), nullptr, is_read_only,
                                   volume["persistentVolumeClaim"] || volume["ephemeral"],
                                   std::move(directory)});
                co_return;
            }
            if (is_storage && node.card != nullptr && node.card->is_flash()) {
                obstacle = config_obstacle(words(text::card::flash_foreign, node.name));
                co_return;
            }
        }
        obstacle = config_obstacle(is_storage ? words(text::statuses::volume_storage, name, node.name)
                                              : words(text::statuses::volume_type, name));
        co_return;
    }
    if (!below.empty()) {
        whole = keep(std::make_unique<Part>(*whole, below));
    }
    mounts_.push_back({mount["mountPath"].text(), whole, is_given || mount["readOnly"].is("true")});
}

async::Task<bool> Mounted::renew(client::ObjectPtr pod, ProgramPtr program, ConfigSource &source,
                                 NodeFacts node) {
    bool has_changed = program_ != program;
    program_ = std::move(program);
    for (Projected &projected : projected_) {
        for (const JsonView volume : (*pod)["spec"]["volumes"]) {
            if (!volume["name"].is(projected.name)) {
                continue;
            }
            Obstacle obstacle;
            const Files files = co_await files_of(pod, projected.name, volume, source, node, obstacle);
            if (obstacle) {
                continue;
            }
            projected.volume->program = program_;
            if (files.size() != projected.file_count || !has_contents(projected.volume->files, files)) {
                fill(projected.volume->files, files);
                projected.file_count = files.size();
                has_changed = true;
            }
        }
    }
    co_return has_changed;
}

std::string Mounted::last_words() {
    const std::string *written = last_words_ == nullptr ? nullptr : last_words_->content(words_file);
    return written == nullptr ? std::string() : *written;
}

} // namespace kube32::kubelet
