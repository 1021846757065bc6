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

async::Task<void> Departure::run() {
    const std::string node = client::path_of("v1", "", "nodes", node_);
    const client::Answer before = co_await api_.get(node);
    const bool was_cordoned = before.ok() && before.object != nullptr &&
                              (*before.object)["spec"]["unschedulable"].is("true") &&
                              !before.object->has_annotation(names::ann_left);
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
