# NodeMetrics, PodMetrics. See meta.yaml for the notation.
package: io.k8s.metrics.pkg.apis.metrics.v1beta1
types:
  NodeMetrics:
    doc: Resource usage of a node.
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      timestamp: {type: time, doc: End of the sampling window.}
      usage: {type: "{quantity}", doc: Usage of cpu and memory.}
      window: {type: string, doc: Length of the sampling window.}
  PodMetrics:
    doc: Resource usage of a pod.
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      containers: {type: "[ContainerMetrics]", list: atomic, doc: Usage of each container.}
      timestamp: {type: time, doc: End of the sampling window.}
      window: {type: string, doc: Length of the sampling window.}
  ContainerMetrics:
    doc: Resource usage of a container.
    fields:
      name: {type: string, doc: Name of the container.}
      usage: {type: "{quantity}", doc: Usage of cpu and memory.}
