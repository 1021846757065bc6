// Evictions of a node's own pods.
#include "departure.hpp"

#include "kube32/generated/limits.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/json/text.hpp"

namespace kube32::kubelet {

namespace {

constexpr uint32_t eviction_retry_ms = 1000;
constexpr uint32_t eviction_look_ms = 100;

} // namespace

// Whether the Node has this value, without reading the Node: the API server evaluates a JSON patch that
// changes nothing. Nothing if it does not tell.
async::Task<std::optional<bool>> Departure::test(std::string pointer, std::string_view json) {
    std::string patch = R"([{"op":"test","path":")" + pointer + R"(","value":)" + std::string(json) + "}]";
    std::string path = client::path_of("v1", "", "nodes", node_) + "?dryRun=All";
    const client::Answer answer =
        co_await api_.tell("PATCH", std::move(path), "application/json-patch+json", std::move(patch));
    co_return answer.ok() || answer.is(422) ? std::optional(answer.ok()) : std::nullopt;
}

async::Task<std::optional<bool>> Departure::is_marked(std::string_view annotation) {
    std::string token(annotation);
    token.replace(token.find('/'), 1, "~1");
    return test("/metadata/annotations/" + token, R"("true")");
}

// True if it is unknown, because the node must not clear a user's cordon when it returns.
async::Task<bool> Departure::is_cordoned_by_user() {
    const client::Answer read = co_await api_.get(client::path_of("v1", "", "nodes", node_));
    if (read.ok() && read.object != nullptr) {
        co_return (*read.object)["spec"]["unschedulable"].is("true") &&
            !read.object->has_annotation(names::ann_left);
    }
    const std::optional<bool> is_cordoned = co_await test("/spec/unschedulable", "true");
    if (is_cordoned == false) {
        co_return false;
    }
    const std::optional<bool> has_left = co_await is_marked(names::ann_left);
    co_return has_left != true;
}

async::Task<bool> Departure::undo_unread() {
    const std::optional<bool> has_left = co_await is_marked(names::ann_left);
    if (has_left != true) {
        co_return has_left.has_value();
    }
    const std::optional<bool> was_cordoned = co_await is_marked(names::ann_left_cordoned);
    if (!was_cordoned.has_value() || has_begun_) {
        co_return has_begun_;
    }
    JsonText patch;
    patch.json.begin_object();
    patch.begin("metadata");
    patch.begin("annotations");
    for (const std::string_view mark : {names::ann_left, names::ann_left_cordoned}) {
        patch.json.name(mark);
        patch.json.null();
    }
    patch.json.end_object();
    patch.json.end_object();
    if (!*was_cordoned) {
        patch.json.name("spec");
        patch.json.text(R"({"unschedulable":null})");
    }
    patch.json.end_object();
    const client::Answer answer = co_await api_.tell("PATCH", client::path_of("v1", "", "nodes", node_),
                                                     client::patch_type, patch.take());
    co_return answer.ok();
}

async::Task<void> Departure::run() {
    const std::string node = client::path_of("v1", "", "nodes", node_);
    const bool was_cordoned = co_await is_cordoned_by_user();
    JsonText marks;
    marks.json.begin_object();
    marks.begin("metadata");
    marks.begin("annotations");
    marks.put(names::ann_left, "true");
    if (was_cordoned) {
        marks.put(names::ann_left_cordoned, "true");
    }
    marks.json.end_object();
    marks.json.end_object();
    marks.json.name("spec");
    marks.json.text(R"({"unschedulable":true})");
    marks.json.end_object();
    has_begun_ = true;
    client::Answer answer = co_await api_.patch(node, marks.take());
    const uint64_t until_ms = loop_.now_ms() + limits::node_leave_ms;
    struct Asked {
        uint64_t again_ms = 0; // when to ask for the pod's eviction
        bool stays = false;    // it cannot move, and nobody would start it elsewhere
    };
    std::map<std::string, Asked> asked; // by uid
    bool is_empty = !answer.ok();
    while (!is_empty && loop_.now_ms() < until_ms) {
        is_empty = true;
        for (const PodPtr &pod : registry_.all()) {
            Asked &what = asked[pod->uid()];
            if (what.stays || (!pod->hold && !is_to_leave(*pod))) {
                continue;
            }
            is_empty = false;
            if (!pod->hold && !pod->is_stopping() && what.again_ms <= loop_.now_ms()) {
                what.again_ms = UINT64_MAX;
                const client::Answer evicted = co_await evict(*pod);
                what.stays = evicted.is(409);
                what.again_ms =
                    evicted.is(429) || evicted.status == 0 ? loop_.now_ms() + eviction_retry_ms : UINT64_MAX;
            }
        }
        co_await loop_.sleep(eviction_look_ms);
    }
}

bool Departure::is_to_leave(const PodWorker &pod) const {
    const client::Object &object = *pod.pod();
    const JsonView phase = object["status"]["phase"];
    const JsonView owner = *object["metadata"]["ownerReferences"].begin();
    // A Device's driver would be created again for this node, and could lose its memory to another pod.
    return !owner["kind"].is("DaemonSet") && !owner["kind"].is("Device") && !phase.is("Succeeded") &&
           !phase.is("Failed");
}

async::Task<client::Answer> Departure::evict(const PodWorker &pod) {
    JsonText text;
    text.json.begin_object();
    text.put("apiVersion", "policy/v1");
    text.put("kind", "Eviction");
    text.begin("metadata");
    text.put("name", pod.name());
    text.put("namespace", pod.space());
    text.json.end_object();
    text.begin("deleteOptions");
    text.begin("preconditions");
    text.put("uid", pod.uid());
    text.json.end_object();
    text.json.end_object();
    text.json.end_object();
    return api_.create(client::path_of("v1", pod.space(), "pods", pod.name()) + "/eviction", text.take());
}

} // namespace kube32::kubelet
