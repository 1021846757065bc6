# Deployment, DaemonSet, ReplicaSet. See meta.yaml for the notation.
package: io.k8s.api.apps.v1
types:
  Deployment:
    doc: "Keeps a number of identical pods running, and replaces them when their template changes."
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      spec: {type: DeploymentSpec, doc: Desired state.}
      status: {type: DeploymentStatus, doc: Observed status.}
  DeploymentSpec:
    doc: Desired state.
    fields:
      minReadySeconds: {type: int32, doc: Seconds that a pod must be Ready to count as available.}
      paused: {type: bool, doc: Whether the rollout of template changes is paused.}
      progressDeadlineSeconds: {type: int32, doc: "Seconds without progress after which the rollout has failed; 600 by default."}
      replicas: {type: int32, doc: "Number of pods, 1 by default."}
      revisionHistoryLimit: {type: int32, doc: "Old templates that are kept for a rollback, 10 by default."}
      selector: {type: "LabelSelector!", doc: Label selector of its pods. Immutable.}
      strategy: {type: DeploymentStrategy, retain: true, doc: How pods are replaced.}
      template: {type: "PodTemplateSpec!", doc: Template of the pods.}
  DeploymentStrategy:
    doc: How pods are replaced.
    fields:
      rollingUpdate: {type: RollingUpdateDeployment, doc: Parameters of the RollingUpdate strategy.}
      type: {type: string, enum: [RollingUpdate, Recreate], doc: RollingUpdate replaces pods gradually. Recreate deletes all old pods first.}
  RollingUpdateDeployment:
    doc: Parameters of the RollingUpdate strategy.
    fields:
      maxSurge: {type: int-or-string, doc: "Maximum pods above replicas, as a number or a percentage; 25% by default."}
      maxUnavailable: {type: int-or-string, doc: "Maximum unavailable pods, as a number or a percentage; 25% by default."}
  DeploymentStatus:
    doc: Observed status.
    fields:
      availableReplicas: {type: int32, doc: Pods that have been Ready for minReadySeconds.}
      collisionCount: {type: int32, doc: Not used.}
      conditions: {type: "[DeploymentCondition]", merge: type, doc: "Available, Progressing and ReplicaFailure."}
      history: {type: "[DeploymentRevision]", list: atomic, doc: "Revision history, newest last. A Kube32 extension, from which ReplicaSets are computed."}
      observedGeneration: {type: int64, doc: The generation that this status describes.}
      readyReplicas: {type: int32, doc: Ready pods.}
      replicas: {type: int32, doc: Pods that are not being deleted.}
      terminatingReplicas: {type: int32, doc: Pods that are being deleted.}
      unavailableReplicas: {type: int32, doc: Pods that are missing or not available.}
      updatedReplicas: {type: int32, doc: Pods of the newest template.}
  DeploymentRevision:
    doc: One revision of a Deployment.
    fields:
      changeCause: {type: string, doc: The annotation kubernetes.io/change-cause when the revision was created.}
      createdAt: {type: time, doc: When the revision was created.}
      desiredReplicas: {type: int32, doc: The Deployment's replicas when this revision was last scaled.}
      hash: {type: "string!", doc: The label pod-template-hash of its pods.}
      maxReplicas: {type: int32, doc: desiredReplicas plus maxSurge.}
      modules: {type: "{string}", doc: SHA-256 of each image's module when the revision was created. All its pods run these modules.}
      replicas: {type: int32, doc: Desired number of pods of this revision.}
      revision: {type: "int64!", doc: Its number.}
      template: {type: any, doc: The template.}
  DeploymentCondition:
    doc: A condition of the Deployment.
    fields:
      lastTransitionTime: {type: time, doc: When the status last changed.}
      lastUpdateTime: {type: time, doc: When this condition was last updated.}
      message: {type: string, doc: Human-readable reason.}
      reason: {type: string, doc: Machine-readable reason.}
      status: {type: "string!", doc: "True, False or Unknown."}
      type: {type: "string!", doc: "Available, Progressing or ReplicaFailure."}
  DaemonSet:
    doc: Runs one pod on every eligible node.
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      spec: {type: DaemonSetSpec, doc: Desired state.}
      status: {type: DaemonSetStatus, doc: Observed status.}
  DaemonSetSpec:
    doc: Desired state.
    fields:
      minReadySeconds: {type: int32, doc: Seconds that a pod must be Ready to count as available.}
      revisionHistoryLimit: {type: int32, idle: "a DaemonSet keeps no revisions, so it cannot be rolled back", idle_unless: [10]}
      selector: {type: "LabelSelector!", doc: Label selector of its pods. Immutable.}
      template: {type: "PodTemplateSpec!", doc: Template of the pods.}
      updateStrategy: {type: DaemonSetUpdateStrategy, doc: How pods are replaced.}
  DaemonSetUpdateStrategy:
    doc: How pods are replaced.
    fields:
      rollingUpdate: {type: RollingUpdateDaemonSet, doc: Parameters of the RollingUpdate strategy.}
      type: {type: string, enum: [RollingUpdate, OnDelete], doc: "RollingUpdate, or OnDelete, which replaces a pod only when it is deleted."}
  RollingUpdateDaemonSet:
    doc: Parameters of the RollingUpdate strategy.
    fields:
      maxSurge: {type: int-or-string, doc: "Nodes that may have two pods, a number or a percentage; 0 by default."}
      maxUnavailable: {type: int-or-string, doc: "Nodes that may be without a pod, a number or a percentage; 1 by default."}
  DaemonSetStatus:
    doc: Observed status.
    fields:
      collisionCount: {type: int32, doc: Not used.}
      conditions: {type: "[DaemonSetCondition]", merge: type, doc: Observed conditions.}
      currentNumberScheduled: {type: "int32!", doc: Nodes that have their pod.}
      desiredNumberScheduled: {type: "int32!", doc: Nodes that should run the pod.}
      modules: {type: "{string}", doc: SHA-256 of each image's module when the template was set. A Kube32 extension.}
      numberAvailable: {type: int32, doc: Nodes whose pod is available.}
      numberMisscheduled: {type: "int32!", doc: Nodes that have a pod and should not.}
      numberReady: {type: "int32!", doc: Nodes whose pod is Ready.}
      numberUnavailable: {type: int32, doc: Nodes whose pod is missing or not available.}
      observedGeneration: {type: int64, doc: The generation that this status describes.}
      updatedNumberScheduled: {type: int32, doc: Nodes whose pod is of the newest template.}
  DaemonSetCondition:
    doc: A condition of the DaemonSet.
    fields:
      lastTransitionTime: {type: time, doc: When the status last changed.}
      message: {type: string, doc: Human-readable reason.}
      reason: {type: string, doc: Machine-readable reason.}
      status: {type: "string!", doc: "True, False or Unknown."}
      type: {type: "string!", doc: Type of the condition.}
  ReplicaSet:
    doc: The pods of one Deployment revision. It is computed on read; Deployments own their pods directly.
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      spec: {type: ReplicaSetSpec, doc: Desired state of this revision.}
      status: {type: ReplicaSetStatus, doc: Observed status.}
  ReplicaSetSpec:
    doc: Desired state of this revision.
    fields:
      minReadySeconds: {type: int32, doc: Seconds that a pod must be Ready to count as available.}
      replicas: {type: int32, doc: Number of pods.}
      selector: {type: "LabelSelector!", doc: "The Deployment's value, with the label pod-template-hash added."}
      template: {type: PodTemplateSpec, doc: The template.}
  ReplicaSetStatus:
    doc: Observed status.
    fields:
      availableReplicas: {type: int32, doc: Pods that have been Ready for minReadySeconds.}
      conditions: {type: "[ReplicaSetCondition]", merge: type, doc: Observed conditions.}
      fullyLabeledReplicas: {type: int32, doc: Pods with all labels of the template.}
      observedGeneration: {type: int64, doc: The generation that this status describes.}
      readyReplicas: {type: int32, doc: Ready pods.}
      replicas: {type: "int32!", doc: Pods that are not being deleted.}
      terminatingReplicas: {type: int32, doc: Pods that are being deleted.}
  ReplicaSetCondition:
    doc: A condition of the ReplicaSet.
    fields:
      lastTransitionTime: {type: time, doc: When the status last changed.}
      message: {type: string, doc: Human-readable reason.}
      reason: {type: string, doc: Machine-readable reason.}
      status: {type: "string!", doc: "True, False or Unknown."}
      type: {type: "string!", doc: Type of the condition.}
