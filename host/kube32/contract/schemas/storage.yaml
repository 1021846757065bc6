# StorageClass. See meta.yaml for the notation.
package: io.k8s.api.storage.v1
types:
  StorageClass:
    doc: Describes how storage is provisioned for the claims of this class.
    fields:
      allowVolumeExpansion: {type: bool, doc: Whether a claim may grow., idle: a PVC on a node can always grow, idle_unless: [true]}
      allowedTopologies: {type: "[TopologySelectorTerm]", list: atomic, doc: Nodes that may hold the volume., idle: a PVC is provisioned on the node of its first pod}
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      mountOptions: {type: "[string]", list: atomic, doc: Mount options., idle: "volumes are directories"}
      parameters: {type: "{string}", doc: Parameters of the provisioner., idle: the provisioner kube32.io/node has no parameters}
      provisioner: {type: "string!", doc: The provisioner; kube32.io/node uses directories on the nodes' own storage.}
      reclaimPolicy: {type: string, enum: [Delete, Retain], doc: "Whether the data is deleted with the claim, or retained on the node."}
      volumeBindingMode: {type: string, enum: [Immediate, WaitForFirstConsumer], doc: When a claim is bound., idle: a PVC is provisioned on the node of its first pod, idle_unless: [WaitForFirstConsumer]}
  TopologySelectorTerm:
    doc: Labels of nodes.
    fields:
      matchLabelExpressions: {type: "[TopologySelectorLabelRequirement]", list: atomic, doc: Requirements that must all match.}
  TopologySelectorLabelRequirement:
    doc: A label and its values.
    fields:
      key: {type: "string!", doc: The label.}
      values: {type: "[string]!", list: atomic, doc: The values that match.}
