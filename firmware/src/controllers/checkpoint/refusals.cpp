#include "kube32/controllers/checkpoint/refusals.hpp"

#include "kube32/api/formats/needs.hpp"
#include "kube32/controllers/placer.hpp"
#include "kube32/generated/messages_causes.hpp"

namespace kube32::controllers {

using namespace api;

namespace {

std::string_view reported_cause(const Value &pod) {
    return condition(pod, "PodReadyToStartContainers").str("reason");
}

} // namespace

bool hit_node_limit(const Value &pod) {
    const std::string_view cause = reported_cause(pod);
    return cause == text::causes::node_limit.text ||
           (cause == text::causes::memory_limit.text && memory_limit(first_container(pod)) < 0);
}

Failure may_restore_elsewhere(Cluster &cluster, NodeQueries &queries, const Value &pod, bool &may) {
    may = hit_node_limit(pod);
    // A trap in k32_restored may depend on the node, so each gets one attempt.
    if (reported_cause(pod) == text::causes::restore_trapped.text) {
        std::string node;
        K32_TRY(cluster.placer->elsewhere(queries, pod, node));
        may = !node.empty();
    }
    return {};
}

bool has_fixable_blockers(const Value &checkpoint) {
    const Value &reason = checkpoint.at("status.reason");
    return reason == text::causes::state_too_large || reason == text::causes::input_missing;
}

bool failed_for_memory(const Value &checkpoint) {
    return checkpoint.is("status.reason", text::causes::out_of_memory);
}

std::string_view input_missing(const Value &pod) {
    const std::string_view message = pod.at("status.containerStatuses").item(0).str("state.waiting.message");
    return reported_cause(pod) == text::causes::input_missing.text ? message : std::string_view();
}

} // namespace kube32::controllers
