// Which pods may run before the node has reached its control plane (docs/internals/moves.md).
//
// Those that keep running when the node is cut off, because nobody restores their state elsewhere. For each
// saved one, a node that stops stores the Pod object beside the snapshots. That file is valid for one start.
// The Pod object of one that holds hardware or is tied to the node is stored for as long as it should run.
#include "pod.hpp"

#include "kube32/base/node_log.hpp"
#include "kube32/hardware/board.hpp"
#include "kube32/json/streamed.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/system.hpp"

#include <algorithm>

namespace kube32::kubelet {

namespace {

constexpr uint32_t spec_retry_ms = 500;

std::string resume_file(const std::string &folder) {
    return folder + "/resume.json";
}

std::string spec_file(const std::string &folder) {
    return folder + "/spec.json";
}

client::ObjectPtr pod_in(const std::string &path) {
    const platform::KeptFile file(path);
    return file.content().size() > limits::api_body_bytes
               ? nullptr
               : client::Object::read_in_place(as_text(file.content()), client::Object::Owner::pod);
}

// Whether the file has all of the pod that a start reads. The file is compared in place, without the heap.
bool is_stored_in(const std::string &path, const client::Object &pod) {
    const platform::KeptFile file(path);
    const std::string_view stored = as_text(file.content());
    const auto has = [stored](std::string_view name, JsonView parent) {
        std::string member = "\"";
        member.append(name).append("\":");
        if (!parent[name]) { // it must be missing in the file too, as after the removal of the last label
            return stored.find(member + "{") == stored.npos;
        }
        size_t at = stored.find(member);
        while (at != stored.npos && !starts_with_json(stored.substr(at + member.size()), parent[name])) {
            at = stored.find(member, at + 1);
        }
        return at != stored.npos;
    };
    return has("spec", pod.whole()) && has("annotations", pod["metadata"]) && has("labels", pod["metadata"]);
}

// Whether no controller would start a replacement of the pod on another node.
bool is_tied_to_node(const client::Object &pod) {
    for (const JsonView owner : pod["metadata"]["ownerReferences"]) {
        if (owner["controller"].is("true")) {
            return owner["kind"].is("Device") || owner["kind"].is("DaemonSet") ||
                   pod["spec"]["nodeName"].is(pod.annotation(names::ann_pinned_to));
        }
    }
    return true;
}

} // namespace

bool PodWorker::starts_from_spec() const {
    return !hold && !is_guarded() && !(*pod_)["metadata"]["deletionTimestamp"] &&
           !(*pod_)["spec"]["restartPolicy"].is("Never") &&
           (is_tied_to_node(*pod_) || (node_.hardware != nullptr && node_.hardware->has_layout() &&
                                       !hardware::request_of(pod_->whole()).empty()));
}

bool PodWorker::has_stored_spec(const std::string &node_folder, const std::string &uid) {
    return platform::exists(spec_file(node_folder + "/pods/" + uid));
}

bool PodWorker::remove_spec() {
    return !platform::exists(spec_file(folder())) || platform::remove_file(spec_file(folder()));
}

void PodWorker::store_spec() {
    const std::string file = spec_file(folder());
    if (is_silent_) {
        return;
    }
    if (!starts_from_spec() || is_finished() || is_stopping() || is_away) {
        remove_spec();
    } else if ((*pod_)["status"]["phase"].is("Running") && !is_stored_in(file, *pod_)) {
        const auto retry = [](PodWorker &pod) -> async::Task<void> {
            co_await pod.node_.loop.sleep(spec_retry_ms);
            pod.store_spec();
        };
        const std::optional<std::string> text = checked_json(pod_->whole());
        if (!text) {
            remove_spec(); // it is out of date
            tasks_.spawn(retry(*this));
        } else if (const Error error = platform::keep_file(file, as_bytes(*text))) {
            node_log::print(error.text());
            platform::remove_file(file); // the pod will wait for the control plane
        }
    }
}

bool PodWorker::is_resumable() const {
    const auto is_saved = [](const auto &container) { return container->has_snapshot(); };
    const auto has_served = [](const auto &container) { return container->has_served(); };
    return !hold && !is_guarded() && !(*pod_)["metadata"]["deletionTimestamp"] &&
           std::all_of(containers_.begin(), containers_.end(), has_served) &&
           std::any_of(containers_.begin(), containers_.end(), is_saved);
}

void PodWorker::mark_resumable() {
    if (!is_resumable()) {
        return;
    }
    if (const Error error = platform::keep_file(resume_file(folder()), as_bytes(pod_->text()))) {
        node_log::print(error.text()); // the pod will wait for the control plane
    }
}

void PodWorker::unmark_resumable() {
    if (platform::exists(resume_file(folder()))) {
        platform::remove_file(resume_file(folder()));
    }
}

client::ObjectPtr PodWorker::resumable_at(const std::string &folder) {
    return pod_in(resume_file(folder));
}

bool PodWorker::resumes_with(const std::string &node_folder, std::string_view digest) {
    const std::string pods = node_folder + "/pods/";
    for (const platform::FolderEntry &entry : platform::folder_entries(pods)) {
        for (const auto file_in : {resume_file, spec_file}) {
            if (as_text(platform::KeptFile(file_in(pods + entry.name)).content()).find(digest) !=
                digest.npos) {
                return true;
            }
        }
    }
    return false;
}

std::vector<client::ObjectPtr> PodWorker::resumable_in(const std::string &node_folder,
                                                       std::string_view node) {
    std::vector<client::ObjectPtr> found;
    const std::string pods = node_folder + "/pods/";
    for (const platform::FolderEntry &entry : platform::folder_entries(pods)) {
        client::ObjectPtr pod = resumable_at(pods + entry.name);
        pod = pod != nullptr ? pod : pod_in(spec_file(pods + entry.name));
        if (pod == nullptr || pod->uid() != entry.name || !(*pod)["spec"]["nodeName"].is(node)) {
            continue;
        }
        // Without a clock nobody can tell whether a deadline has passed.
        if (!(*pod)["spec"]["activeDeadlineSeconds"] || platform::unix_us() != 0) {
            found.push_back(pod);
        }
    }
    return found;
}

} // namespace kube32::kubelet
