# PodDisruptionBudget. See meta.yaml for the notation.
package: io.k8s.api.policy.v1
types:
  PodDisruptionBudget:
    doc: "Limits how many of the selected pods evictions may make unavailable, as in kubectl drain. A migrating pod counts as available."
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      spec: {type: PodDisruptionBudgetSpec, doc: Desired state.}
      status: {type: PodDisruptionBudgetStatus, doc: Observed status.}
  PodDisruptionBudgetSpec:
    doc: Desired state.
    fields:
      maxUnavailable: {type: int-or-string, doc: "Maximum unavailable pods after an eviction, as a number or a percentage. Cannot be combined with minAvailable."}
      minAvailable: {type: int-or-string, doc: "Minimum available pods after an eviction, as a number or a percentage. Cannot be combined with maxUnavailable."}
      selector: {type: LabelSelector, doc: "Selects the pods. An empty selector matches the whole namespace, and a missing one matches nothing."}
      unhealthyPodEvictionPolicy: {type: string, enum: [AlwaysAllow, IfHealthyBudget], doc: "When a running pod that is not Ready may be evicted: IfHealthyBudget (default) while the budget is met, or AlwaysAllow."}
  PodDisruptionBudgetStatus:
    doc: Observed status.
    fields:
      conditions: {type: "[Condition]", merge: type, doc: "DisruptionAllowed: whether a pod may be evicted now."}
      currentHealthy: {type: "int32!", doc: Current number of healthy pods.}
      desiredHealthy: {type: "int32!", doc: Minimum number of healthy pods.}
      disruptedPods: {type: "{time}", doc: Not used. A pod counts as unavailable as soon as it is evicted.}
      disruptionsAllowed: {type: "int32!", doc: Pods that may be evicted now.}
      expectedPods: {type: "int32!", doc: Total number of pods that the budget expects.}
      observedGeneration: {type: int64, doc: The generation that this status describes.}
