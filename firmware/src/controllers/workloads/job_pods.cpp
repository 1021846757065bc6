// Prepares the pods of Jobs, and releases those whose Job has finished or is gone.
#include "job_pods.hpp"

#include "kube32/controllers/finalizers.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::controllers {

void prepare_job_pod(const Value &job, Value &pod, int index, int64_t failures) {
    Value &metadata = pod.edit("metadata");
    Value &labels = metadata.edit("labels");
    const std::string_view name = name_of(job);
    labels.set(names::job_name, name);
    if (!job.at("spec.manualSelector")) {
        labels.set(names::job_uid, uid_of(job));
        labels.set("job-name", name);
        labels.set("controller-uid", uid_of(job));
    }
    metadata.edit("finalizers").push(names::finalizer_job);
    if (index < 0) {
        return;
    }
    const std::string hostname = cat(name, "-", index);
    metadata.set("generateName", cat(hostname, "-"));
    metadata.edit("annotations").set(names::job_index, labels.set(names::job_index, decimal(index)));
    if (!job.at("spec.backoffLimitPerIndex").is_null()) {
        metadata.edit("annotations").set(names::job_index_failures, decimal(failures));
    }
    pod.edit("spec").set_default("hostname", hostname);
    for (const char *path : {"spec.initContainers", "spec.containers"}) {
        for (Value &container : pod.edit_each(path)) {
            if (!container["env"].find("name", names::job_index_variable)) {
                container.edit("env").push(
                    make_json("{name:$,valueFrom:{fieldRef:{apiVersion:'v1',fieldPath:$}}}",
                              names::job_index_variable, cat("metadata.labels['", names::job_index, "']")));
            }
        }
    }
}

bool is_job_finished(const Value &job) {
    return is_true(job, "Complete") || is_true(job, "Failed");
}

bool is_job_managed(const Value &job) {
    const Value &manager = job.at("spec.managedBy");
    return manager.is_null() || manager == "kubernetes.io/job-controller";
}

JobFinalizers::JobFinalizers(Cluster &in) : Controller(in) {
    cluster.subscribe(Kind::Job, *this);
    watch(Kind::Pod);
}

void JobFinalizers::changed(Kind kind, const Value &old, const Value &now) {
    if (kind == Kind::Pod && has_finalizer(now, names::finalizer_job)) {
        add(key_of(now));
    } else if (kind == Kind::Job && (!now || is_deleting(now) || is_job_finished(now))) {
        add_all(Kind::Pod, namespace_of(old));
    }
}

Failure JobFinalizers::reconcile(std::string_view key) {
    const Value pod = cluster.get(Kind::Pod, key);
    const Value &reference = controller_of(pod);
    if (!has_finalizer(pod, names::finalizer_job) || (reference && reference["kind"] != "Job")) {
        return {};
    }
    for (const Value &job : cluster.list(Kind::Job, namespace_of(pod))) {
        if ((reference ? reference["uid"] == uid_of(job) : owner_selects(job, pod)) &&
            !(is_job_managed(job) && (is_deleting(job) || is_job_finished(job)))) {
            return {};
        }
    }
    return remove_finalizer(cluster, pod, names::finalizer_job);
}

} // namespace kube32::controllers
