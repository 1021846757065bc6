# Namespace, Event, ConfigMap, Secret, Binding. See meta.yaml for the notation.
package: io.k8s.api.core.v1
types:
  Namespace:
    doc: A scope for names.
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      spec: {type: NamespaceSpec, doc: Finalizers that block deletion.}
      status: {type: NamespaceStatus, doc: Lifecycle phase of the namespace.}
  NamespaceSpec:
    doc: Finalizers that block deletion.
    fields:
      finalizers: {type: "[string]", doc: The namespace is not deleted until this list is empty.}
  NamespaceStatus:
    doc: Lifecycle phase of the namespace.
    fields:
      conditions: {type: "[NamespaceCondition]", merge: type, doc: Conditions that block deletion of the namespace.}
      phase: {type: string, enum: [Active, Terminating], doc: Active or Terminating.}
  NamespaceCondition:
    doc: A condition of the namespace.
    fields:
      lastTransitionTime: {type: time, doc: When the status last changed.}
      message: {type: string, doc: Human-readable reason.}
      reason: {type: string, doc: Machine-readable reason.}
      status: {type: "string!", doc: "True, False or Unknown."}
      type: {type: "string!", doc: Type of the condition.}
  Event:
    doc: "A report of something that happened to an object. Kept in memory, deleted an hour after it was last seen."
    fields:
      action: {type: string, doc: What was done.}
      apiVersion: {type: string, doc: API group and version of the object.}
      count: {type: int32, doc: How often it happened.}
      eventTime: {type: microtime, doc: "When it happened, for series."}
      firstTimestamp: {type: time, doc: When it first happened.}
      involvedObject: {type: "ObjectReference!", doc: The object that the event is about.}
      kind: {type: string, doc: Kind of the object.}
      lastTimestamp: {type: time, doc: When it last happened.}
      message: {type: string, doc: Human-readable description of the event.}
      metadata: {type: "ObjectMeta!", doc: Standard object metadata.}
      reason: {type: string, doc: Machine-readable reason of the event.}
      related: {type: ObjectReference, doc: A secondary object that the event concerns.}
      reportingComponent: {type: string, doc: Who reported it.}
      reportingInstance: {type: string, doc: Which instance reported it.}
      series: {type: EventSeries, doc: A series of repeated events.}
      source: {type: EventSource, doc: Who reported it.}
      type: {type: string, doc: Normal or Warning.}
  EventSeries:
    doc: A series of repeated events.
    fields:
      count: {type: int32, doc: How often it happened.}
      lastObservedTime: {type: microtime, doc: When it was last seen.}
  EventSource:
    doc: Who reported the event.
    fields:
      component: {type: string, doc: The component.}
      host: {type: string, doc: Its node.}
  ObjectReference:
    atomic: true
    doc: Names another object.
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      fieldPath: {type: string, doc: The part of the object.}
      kind: {type: string, doc: Kind of the object.}
      name: {type: string, doc: Name of the object.}
      namespace: {type: string, doc: Namespace of the object.}
      resourceVersion: {type: string, doc: resourceVersion of the object.}
      uid: {type: string, doc: UID of the object.}
  ConfigMap:
    doc: "Configuration for pods, as environment variables or files."
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      binaryData: {type: "{bytes}", doc: "Keys and their bytes, base64."}
      data: {type: "{string}", doc: Keys and their text.}
      immutable: {type: bool, doc: "If true, the data cannot be changed."}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
  Secret:
    doc: "Confidential configuration for pods, as environment variables or files."
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      data: {type: "{bytes}", doc: "Keys and their bytes, base64."}
      immutable: {type: bool, doc: "If true, the data cannot be changed."}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      stringData: {type: "{string}", doc: "Keys and their text; written to data, never read back."}
      type: {type: string, doc: "Type of the Secret, Opaque by default."}
  Binding:
    doc: Binds a pod to a node.
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      target: {type: "ObjectReference!", doc: "The node, by name."}
  ReplicationController:
    doc: The predecessor of Deployments. The list is always empty in Kube32.
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      spec: {type: ReplicationControllerSpec, doc: Desired state.}
      status: {type: ReplicationControllerStatus, doc: Observed status.}
  ReplicationControllerSpec:
    doc: Desired state.
    fields:
      replicas: {type: int32, doc: Number of pods.}
      selector: {type: "{string}", doc: Labels of the pods.}
      template: {type: PodTemplateSpec, doc: Template of the pods.}
  ReplicationControllerStatus:
    doc: Observed status.
    fields:
      readyReplicas: {type: int32, doc: Ready pods.}
      replicas: {type: "int32!", doc: Number of pods.}
  Eviction:
    doc: Requests the eviction of a pod.
    fields:
      apiVersion: {type: string, doc: "Version of the object's schema: policy/v1."}
      deleteOptions: {type: DeleteOptions, doc: Options for deleting the pod.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: "Name and namespace of the pod."}
