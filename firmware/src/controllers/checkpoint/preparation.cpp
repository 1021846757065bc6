#include "kube32/controllers/checkpoint/preparation.hpp"

#include "kube32/api/formats/blockers.hpp"
#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/api/formats/needs.hpp"
#include "kube32/api/nodes/inputs.hpp"
#include "kube32/controllers/checkpoint/failure.hpp"
#include "kube32/controllers/checkpoint/replacement.hpp"
#include "kube32/controllers/placer.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_causes.hpp"

namespace kube32::controllers {

using namespace api;

namespace {

// Why the Checkpoint does not refer to exactly one container of a pod that stays; "" if it does.
std::string subject_problem(const Value &checkpoint, const Value &pod) {
    const std::string_view name = pod_name_of(checkpoint);
    if (!pod || is_deleting(pod)) {
        return say(pod ? text::failures::pod_deleting : text::failures::pod_missing, name);
    }
    const Value &containers = pod.at("spec.containers");
    const Value &named = checkpoint.at("spec.containerName");
    if (named && !containers.find("name", named)) {
        return say(text::failures::container_missing, name, named);
    }
    const bool is_save = checkpoint.is("spec.action", "Save");
    if (containers.size() > 1 && !(is_save && named)) {
        return say(is_save ? text::failures::container_many : text::failures::move_many, name,
                   containers.size());
    }
    return {};
}

std::string source_problem(const Cluster &cluster, const Value &pod) {
    if (node_of(pod).empty()) {
        return say(text::failures::pod_unbound, name_of(pod));
    }
    // Of any other phase the node knows better: a restart may have lost the status.
    if (is_finished(pod)) {
        return say(text::failures::pod_not_running, name_of(pod), pod.at("status.phase"));
    }
    return is_ready(cluster, node_of(pod)) ? std::string()
                                           : say(text::failures::node_not_ready, node_of(pod));
}

std::string target_problem(const Value &pod, const Value &name, const Value &node) {
    if (name == node_of(pod)) {
        return say(text::failures::target_same, name_of(pod), name);
    }
    if (!node || is_cordoned(node)) {
        return say(node ? text::failures::target_cordoned : text::failures::target_missing, name);
    }
    return is_true(node, "Ready") ? std::string() : say(text::failures::node_not_ready, name);
}

Failure refuse_if(const std::string &problem) {
    return problem.empty() ? Failure() : Failure(step::failed, problem);
}

} // namespace

Failure prepare(Cluster &cluster, NodeQueries &queries, const Value &checkpoint, Plan &plan) {
    const Value &pod = plan.pod;
    if (const Value &uid = checkpoint.at("spec.podUID"); pod && uid && uid != uid_of(pod)) {
        return Failure(step::other_pod, say(text::failures::pod_other, name_of(pod), uid_of(pod)));
    }
    K32_TRY(refuse_if(subject_problem(checkpoint, pod)));
    if (const Value blockers = blockers_of(pod, &cluster)) {
        return blocked(blockers);
    }
    K32_TRY(refuse_if(source_problem(cluster, pod)));
    K32_TRY(cluster.placer->footprint(queries, pod, plan.footprint));
    if (checkpoint.is("spec.action", "Save")) {
        return {};
    }
    Value missing;
    K32_TRY(missing_inputs(cluster, queries, pod, missing));
    return missing ? blocked(missing).with_reason(text::causes::input_missing)
                   : pick_target(cluster, queries, checkpoint, plan);
}

Failure pick_target(Cluster &cluster, NodeQueries &queries, const Value &checkpoint, Plan &plan) {
    Choice choice(cluster, plan.pod);
    choice.only = checkpoint.at("spec.target.nodeName");
    choice.selector = checkpoint.at("spec.target.nodeSelector");
    const Value &named = choice.nodes[choice.only];
    if (choice.only) {
        K32_TRY(refuse_if(target_problem(plan.pod, choice.only, named)));
    }
    K32_TRY(cluster.placer->pick(queries, choice, plan.footprint));
    plan.target = choice.node;
    if (!plan.target.empty() || may_wait(checkpoint)) {
        return {};
    }
    return Failure(step::no_target, named ? say(text::failures::target_refuses, choice.only,
                                                join(choice.reasons_against(named), ", "))
                                          : say(text::failures::no_target, choice.reason));
}

} // namespace kube32::controllers
