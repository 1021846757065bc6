#include "kube32/controllers/checkpoint/replacement.hpp"

#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/api/subresources/binding.hpp"
#include "kube32/controllers/checkpoint/failure.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::controllers {

using namespace api;

Failure replace(Cluster &cluster, const Value &pod, std::string_view node, std::string_view checkpoint,
                Require require, Value *replaced) {
    const Value request = make_json(
        "{preconditions:{uid:$,containerID:$,lostNode:?,schedulableNode:?},nodeName:$,annotations:{$:$}}",
        uid_of(pod), container_id(pod), require == Require::lost_source ? node_of(pod) : "",
        require == Require::schedulable_target ? node : "", node, names::ann_restore_from,
        checkpoint.empty() ? Value() : Value(checkpoint));
    Call call(cluster, Kind::Pod, "create", namespace_of(pod), name_of(pod));
    Value unused;
    Failure failure = replace_pod(call, request, replaced == nullptr ? unused : *replaced);
    if (!failure || is_outdated(failure) || is_temporary(failure)) {
        return failure;
    }
    return Failure(step::failed, say(text::failures::replacement, failure.message()));
}

Fallback::Fallback(const Cluster &cluster, const Value &pod, std::string_view why) {
    if (is_ready(cluster, node_of(pod))) {
        node = node_of(pod);
    }
    const Value latest = latest_periodic(cluster, pod);
    if (restore_from(pod) != name_of(latest)) {
        checkpoint = name_of(latest);
    }
    message = checkpoint.empty() ? say(text::failures::restore_fresh, why)
                                 : say(text::failures::restore_older, why, checkpoint);
}

bool is_ready(const Cluster &cluster, std::string_view node) {
    return is_true(cluster.get(Kind::Node, node), "Ready");
}

} // namespace kube32::controllers
