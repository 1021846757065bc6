// Rules of Deployment, DaemonSet and Job.
#include "kinds.hpp"

#include "kube32/api/admission/modules.hpp"

namespace kube32::api {
namespace {

constexpr int32_t indexed_parallelism = 100'000;

// Returns the spec.
Value &default_workload(Value &workload) {
    Value &spec = ensure_object(workload, "spec");
    if (Value *pod_template = spec.edit_if("template")) {
        default_template(*pod_template);
    }
    ensure_object(workload, "status");
    return spec;
}

void default_rollout(Value &spec, const char *key, const char *rolling_defaults) {
    Value &strategy = spec.edit(key);
    fill(strategy, "type", "RollingUpdate");
    if (strategy.is("type", "RollingUpdate")) {
        for (const Member &share : Value::wrap(rolling_defaults)) {
            strategy.edit("rollingUpdate").set_default(share.key(), share);
        }
    }
    fill(spec, "revisionHistoryLimit", uint32_t(limits::deployment_history));
}

bool is_empty_selector(const Value &selector) {
    return !selector["matchLabels"] && !selector["matchExpressions"];
}

void check_selects_template(const Cursor &spec) {
    const Cursor selector = spec["selector"], labels = spec["template.metadata.labels"];
    const size_t known = spec.problems().count();
    check_selector(selector);
    if (spec.problems().count() == known && spec->has("template") && !is_empty_selector(*selector) &&
        !selects(*selector, *labels)) {
        labels.invalid(without(*labels, ""), validation::selector_template);
    }
}

void check_template(const Cursor &pod_template) {
    // Kubernetes leaves "metadata" out of these two paths.
    check_labels(pod_template["labels"].with(labels_of(*pod_template)));
    check_annotation_keys(pod_template["annotations"].with(pod_template->at("metadata.annotations")));
    check_pod(pod_template);
}

void check_counts(const Cursor &spec, WordList fields) {
    for (const std::string_view field : fields) {
        spec[field].check_not_negative();
    }
}

// --- Deployment and DaemonSet ---

void check_long_running(const Cursor &spec, const char *kind, const char *pod_owner) {
    if (const Cursor selector = spec["selector"]; selector.exists() && is_empty_selector(*selector)) {
        selector.invalid(say(validation::selector_empty, kind));
    }
    check_selects_template(spec);
    check_template(spec["template"]);
    spec["template.spec.restartPolicy"].check_one_of("Always");
    if (const Cursor deadline = spec["template.spec.activeDeadlineSeconds"]; deadline.exists()) {
        deadline.forbidden(say(validation::deadline_owner, pod_owner));
    }
    check_counts(spec, "replicas minReadySeconds revisionHistoryLimit progressDeadlineSeconds");
}

// Checks maxUnavailable and maxSurge, and returns how many of them are not zero.
int check_rolling(const Cursor &rolling) {
    int nonzero = 0;
    for (const bool of_all : {true, false}) {
        const Cursor share = rolling[of_all ? "maxUnavailable" : "maxSurge"];
        check_share(share, of_all);
        std::string_view digits = share->str();
        digits.remove_suffix(digits.ends_with('%'));
        nonzero += digits.find_first_not_of('0') != digits.npos;
    }
    return nonzero;
}

// Checks the modules of a new or changed template, and that the selector stays.
void check_rollout_change(const Cursor &spec, const Value &old) {
    const Cursor pod_template = spec["template"];
    for (const char *part : {"metadata.annotations", "spec.initContainers", "spec.containers"}) {
        if (!same_or_empty(old.at("spec.template").at(part), pod_template->at(part))) {
            check_modules(pod_template);
            break;
        }
    }
    if (old) {
        spec["selector"].check_unchanged(old.at("spec.selector"));
    }
}

void default_deployment(Value &deployment) {
    Value &spec = default_workload(deployment);
    fill(spec, "replicas", 1);
    default_rollout(spec, "strategy", admission::deployment_rolling_defaults);
    fill(spec, "progressDeadlineSeconds", uint32_t(limits::deployment_progress_s));
}

void check_deployment(const Cursor &deployment, const Value &old) {
    const Cursor spec = deployment["spec"], deadline = spec["progressDeadlineSeconds"];
    check_long_running(spec, "deployment", "ReplicaSet");
    if (deadline->integer() >= 0 && deadline->integer() <= spec->at("minReadySeconds").integer()) {
        deadline.invalid(validation::progress_deadline);
    }
    const Cursor rolling = spec["strategy.rollingUpdate"];
    if (rolling.exists() && spec->is("strategy.type", "Recreate")) {
        rolling.forbidden(validation::recreate_rolling);
    } else if (rolling.exists() && check_rolling(rolling) == 0) {
        rolling["maxUnavailable"].invalid(validation::surge_both_zero);
    }
    check_rollout_change(spec, old);
}

Failure record_revisions(Call &call, const Value &, Value &deployment) {
    note_revisions(call.cluster, deployment);
    return {};
}

void default_daemon_set(Value &daemons) {
    default_rollout(default_workload(daemons), "updateStrategy", admission::daemon_rolling_defaults);
    fill(daemons.edit("status"), admission::daemon_status_defaults);
}

void check_daemon_set(const Cursor &daemons, const Value &old) {
    const Cursor spec = daemons["spec"], rolling = spec["updateStrategy.rollingUpdate"];
    check_long_running(spec, "daemonset", "DaemonSet");
    if (spec->is("updateStrategy.type", "RollingUpdate")) {
        if (const int nonzero = check_rolling(rolling); nonzero == 2) {
            rolling["maxSurge"].invalid(validation::daemon_surge_both);
        } else if (nonzero == 0) {
            rolling["maxUnavailable"].required(validation::daemon_surge_none);
        }
    }
    check_rollout_change(spec, old);
}

Failure record_modules(Call &call, const Value &old, Value &workload) {
    // The status of a Job with another manager is that manager's.
    if (const Value &manager = workload.at("spec.managedBy");
        manager.is_null() || manager == "kubernetes.io/job-controller") {
        note_modules(call.cluster, old, workload);
    }
    return {};
}

// --- Job ---

// The labels that tie pods to their Job, with the paths of their values.
constexpr struct {
    std::string_view label;
    const char *path;
} job_labels[] = {{names::job_uid, "metadata.uid"}, {names::job_name, "metadata.name"}};

void default_job(Value &job) {
    Value &spec = default_workload(job);
    if (!spec.has("parallelism")) {
        fill(spec, "completions", 1);
    }
    fill(spec, "backoffLimit",
         spec.has("backoffLimitPerIndex") ? INT32_MAX : int32_t(limits::job_backoff_limit));
    fill(spec, admission::job_defaults);
    fill(spec, "podReplacementPolicy", spec.has("podFailurePolicy") ? "Failed" : "TerminatingOrFailed");
    for (Value &rule : spec.edit_each("podFailurePolicy.rules")) {
        for (Value &pattern : rule.edit_each("onPodConditions")) {
            fill(pattern, "status", "True");
        }
    }
    if (const Value &labels = labels_of(spec["template"]); labels && !labels_of(job)) {
        job.set_at("metadata.labels", labels);
    }
}

Failure generate_selector(Call &, Value &job) {
    if (job.at("spec.manualSelector") || !job.at("spec.template")) {
        return {};
    }
    Value &labels = job.edit_at("spec.template.metadata.labels");
    const bool is_shared = same_or_empty(labels_of(job), labels);
    for (const auto &[label, path] : job_labels) {
        labels.set_default(label, job.at(path));
        labels.set_default(after_last(label, '/'), job.at(path)); // its older name
    }
    if (is_shared) {
        job.set_at("metadata.labels", labels);
    }
    job.edit_at("spec.selector.matchLabels").set_default(names::job_uid, uid_of(job));
    return {};
}

void check_job_selector(const Cursor &spec, const Value &job) {
    if (!spec->has("selector")) {
        return spec["selector"].required();
    }
    check_selects_template(spec);
    const Cursor labels = spec["template.metadata.labels"];
    for (const auto &[label, path] : job_labels) {
        if (const Cursor entry = labels.entry(label); !spec->at("manualSelector") && *entry != job.at(path)) {
            entry.invalid(entry->str(), say(validation::job_label, job.at(path)));
        }
    }
}

void check_indexed(const Cursor &spec) {
    if (spec->is("completionMode", "Indexed")) {
        if (!spec->has("completions")) {
            spec["completions"].required(validation::job_indexed);
        }
        if (const Cursor parallelism = spec["parallelism"]; parallelism->integer() > 0) {
            parallelism.check_between(0, indexed_parallelism);
        }
    } else {
        for (const std::string_view field : WordList("backoffLimitPerIndex maxFailedIndexes successPolicy")) {
            if (spec->has(field)) {
                spec[field].invalid(validation::job_indexed_only);
            }
        }
    }
    if (spec->has("maxFailedIndexes") && !spec->has("backoffLimitPerIndex")) {
        spec["backoffLimitPerIndex"].required(validation::job_failed_indexes);
    }
}

void check_job_update(const Cursor &spec, const Value &old) {
    const Value &before = old["spec"];
    for (const std::string_view field : admission::job_immutable) {
        spec[field].check_unchanged(before[field]);
    }
    const Cursor completions = spec["completions"];
    if (!before.is("completionMode", "Indexed") || !completions.exists()) {
        completions.check_unchanged(before["completions"]);
    } else if (*completions != before["completions"] && *completions != spec->at("parallelism")) {
        completions.invalid(validation::job_completions);
    }
    // A suspended Job that has never started may still change where its pods run.
    constexpr WordList placement = "nodeSelector tolerations affinity schedulingGates";
    if (!before["suspend"] || old.at("status.startTime") ||
        without(before.at("template.spec"), placement) != without(spec->at("template.spec"), placement)) {
        spec["template"].check_unchanged(before["template"]);
    }
}

void check_job(const Cursor &job, const Value &old) {
    const Cursor spec = job["spec"], pod_template = spec["template"];
    check_job_selector(spec, *job);
    check_counts(spec, "parallelism completions activeDeadlineSeconds backoffLimit ttlSecondsAfterFinished "
                       "backoffLimitPerIndex maxFailedIndexes");
    if (pod_template.exists()) {
        check_template(pod_template);
        if (const Cursor policy = pod_template["spec.restartPolicy"]; *policy == "Always") {
            policy.required(validation::job_policy);
        } else if (spec->has("podFailurePolicy") && *policy != "Never") {
            policy.invalid(validation::job_failures_never);
        }
        check_indexed(spec);
    }
    if (old) {
        check_job_update(spec, old);
    } else {
        check_modules(pod_template);
    }
}

} // namespace

const Strategy deployment_strategy{
    .set_defaults = default_deployment, .check = check_deployment, .allocate = record_revisions};
const Strategy daemon_set_strategy{
    .set_defaults = default_daemon_set, .check = check_daemon_set, .allocate = record_modules};
const Strategy job_strategy{.set_defaults = default_job,
                            .complete = generate_selector,
                            .check = check_job,
                            .allocate = record_modules};

} // namespace kube32::api
