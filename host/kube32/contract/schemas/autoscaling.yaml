# Scale, the body of the scale subresources. See meta.yaml for the notation.
package: io.k8s.api.autoscaling.v1
types:
  Scale:
    doc: The replica count of a scalable resource.
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      spec: {type: ScaleSpec, doc: Desired state.}
      status: {type: ScaleStatus, doc: Observed status.}
  ScaleSpec:
    doc: Desired state.
    fields:
      replicas: {type: int32, doc: Desired number of replicas.}
  ScaleStatus:
    doc: Observed status.
    fields:
      replicas: {type: "int32!", doc: Current number of replicas.}
      selector: {type: string, doc: Label selector of the counted pods.}
