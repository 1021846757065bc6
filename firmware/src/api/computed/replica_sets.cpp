// Computes a ReplicaSet for each revision in a Deployment's status.history, for clients that expect them.
#include "views.hpp"

#include "kube32/api/computed/references.hpp"
#include "kube32/api/formats/needs.hpp"
#include "kube32/api/formats/shares.hpp"
#include "kube32/api/template_hash.hpp"

namespace kube32::api {

namespace {

// {replicas, ready, available} by template hash.
Value count_replicas(const Cluster &cluster, const Value &deployment) {
    const int64_t settled_ms = deployment.at("spec.minReadySeconds").integer() * 1000;
    Value by_hash;
    for (const Value &pod : cluster.list(Kind::Pod, namespace_of(deployment))) {
        if (!controller_of(pod).is("uid", uid_of(deployment)) || is_deleting(pod) || is_finished(pod)) {
            continue;
        }
        Value &counts = by_hash.edit(labels_of(pod)[template_hash_label]);
        add_amount(counts, "replicas", 1);
        if (is_true(pod, "Ready")) {
            const auto ready_ms = millis_since(condition(pod, "Ready").str("lastTransitionTime"));
            add_amount(counts, "ready", 1);
            add_amount(counts, "available", settled_ms == 0 || ready_ms.value_or(settled_ms) >= settled_ms);
        }
    }
    return by_hash;
}

// `kubectl rollout undo` copies them to the Deployment, which must not lose its own.
Value replica_set_annotations(const Value &deployment, const Value &row) {
    const int64_t wanted = deployment.at("spec.replicas").integer();
    const int64_t most =
        wanted + resolve_share(deployment.at("spec.strategy.rollingUpdate.maxSurge"), wanted, true);
    Value annotations = deployment.at("metadata.annotations");
    annotations.erase("kubectl.kubernetes.io/last-applied-configuration");
    annotations.set("deployment.kubernetes.io/revision", decimal(row["revision"].integer(1)));
    annotations.set("deployment.kubernetes.io/desired-replicas",
                    decimal(row["desiredReplicas"].integer(wanted)));
    annotations.set("deployment.kubernetes.io/max-replicas", decimal(row["maxReplicas"].integer(most)));
    annotations.set_or_erase("kubernetes.io/change-cause", row["changeCause"]);
    return annotations;
}

} // namespace

void Views::compute_replica_sets(const Value &deployment) {
    const Value &history = deployment.at("status.history"), &spec = deployment["spec"];
    if (!history) {
        return;
    }
    const std::string current = template_hash(spec["template"]);
    const Value by_hash = count_replicas(cluster_, deployment);
    for (size_t at = history.size(); at-- > 0;) { // the newest first, in case not all fit
        const Value row = history.item(at);
        const Value &hash = row["hash"], &counts = by_hash[hash];
        // The history lacks the current template if it was too large to be stored twice.
        Value pod_template = (hash == current ? spec : row)["template"], selector = spec["selector"];
        pod_template.edit_at("metadata.labels").set(template_hash_label, hash);
        selector.edit("matchLabels").set(template_hash_label, hash);
        put(deployment,
            make_json("{kind:'ReplicaSet',apiVersion:'apps/v1',metadata:{name:$,namespace:$,uid:$,"
                      "creationTimestamp:?,generation:1,labels:$,annotations:$,ownerReferences:[$]},"
                      "spec:{replicas:$,minReadySeconds:?,selector:$,template:$},status:{replicas:$,"
                      "observedGeneration:1,fullyLabeledReplicas:?,readyReplicas:?,availableReplicas:?}}",
                      cat(name_of(deployment), "-", hash), namespace_of(deployment),
                      derived_uid(cat("ReplicaSet/", hash), uid_of(deployment)),
                      row["createdAt"] ? row["createdAt"] : deployment.at("metadata.creationTimestamp"),
                      labels_of(pod_template), replica_set_annotations(deployment, row),
                      controller_reference(deployment), row["replicas"].integer(), spec["minReadySeconds"],
                      selector, pod_template, counts["replicas"].integer(), counts["replicas"],
                      counts["ready"], counts["available"]));
    }
}

} // namespace kube32::api
