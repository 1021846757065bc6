// Table cells of Deployments, DaemonSets, ReplicaSets, Jobs and PodDisruptionBudgets.
#include "base.hpp"

namespace kube32::api::printers {
namespace {

Value of_containers(const Value &workload, const char *key) {
    Value found;
    for (const Value &container : workload.at("spec.template.spec.containers")) {
        found.push(container[key]);
    }
    return listed(found);
}

} // namespace

Value budget_min_available(const Value &object) {
    return text_or(object.at("spec.minAvailable"), "N/A");
}

Value budget_max_unavailable(const Value &object) {
    return text_or(object.at("spec.maxUnavailable"), "N/A");
}

Value budget_allowed(const Value &object) {
    return count_at(object, "status.disruptionsAllowed");
}

Value deployment_ready(const Value &object) {
    return Value(cat(count_at(object, "status.readyReplicas"), "/", count_at(object, "spec.replicas")));
}

Value deployment_updated(const Value &object) {
    return count_at(object, "status.updatedReplicas");
}

Value deployment_available(const Value &object) {
    return count_at(object, "status.availableReplicas");
}

Value daemonset_desired(const Value &object) {
    return count_at(object, "status.desiredNumberScheduled");
}

Value daemonset_current(const Value &object) {
    return count_at(object, "status.currentNumberScheduled");
}

Value daemonset_ready(const Value &object) {
    return count_at(object, "status.numberReady");
}

Value daemonset_updated(const Value &object) {
    return count_at(object, "status.updatedNumberScheduled");
}

Value daemonset_available(const Value &object) {
    return count_at(object, "status.numberAvailable");
}

Value replicaset_desired(const Value &object) {
    return count_at(object, "spec.replicas");
}

Value replicaset_current(const Value &object) {
    return count_at(object, "status.replicas");
}

Value replicaset_ready(const Value &object) {
    return count_at(object, "status.readyReplicas");
}

Value template_containers(const Value &object) {
    return of_containers(object, "name");
}

Value template_images(const Value &object) {
    return of_containers(object, "image");
}

Value template_node_selector(const Value &object) {
    return label_list(object.at("spec.template.spec.nodeSelector"));
}

Value label_selector(const Value &object) {
    return text_or(selector_text(object.at("spec.selector")), none);
}

Value pod_selector(const Value &policy) {
    return text_or(selector_text(policy.at("spec.podSelector")), none);
}

Value job_status(const Value &job) {
    for (const auto state :
         WordList("Complete Failed Terminating Suspended FailureTarget SuccessCriteriaMet")) {
        if (state == "Terminating" ? is_deleting(job) : is_true(job, state)) {
            return Value(state);
        }
    }
    return Value("Running");
}

Value job_completions(const Value &job) {
    const Value &completions = job.at("spec.completions"), &parallelism = job.at("spec.parallelism");
    const std::string done = cat(count_at(job, "status.succeeded"), "/", completions.integer(1));
    return Value(completions.is_null() && parallelism.integer() > 1 ? cat(done, " of ", parallelism) : done);
}

Value job_duration(const Value &job) {
    const Value &start = job.at("status.startTime");
    const int64_t end_s = seconds_of(job.at("status.completionTime"));
    return start ? elapsed(seconds_of(start), end_s ? end_s : now_s()) : Value("");
}

} // namespace kube32::api::printers
