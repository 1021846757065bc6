# Lease. See meta.yaml for the notation.
package: io.k8s.api.coordination.v1
types:
  Lease:
    doc: A lock that its holder renews. Each node renews a Lease of its own name in kube-node-lease.
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      spec: {type: LeaseSpec, doc: Who holds the Lease and since when.}
  LeaseSpec:
    doc: Who holds the Lease and since when.
    fields:
      acquireTime: {type: microtime, doc: When the holder acquired the Lease.}
      holderIdentity: {type: string, doc: The holder of the Lease.}
      leaseDurationSeconds: {type: int32, doc: Seconds after renewTime at which the Lease expires.}
      leaseTransitions: {type: int32, doc: How often the holder changed.}
      preferredHolder: {type: string, partly: only an external controller reads it}
      renewTime: {type: microtime, doc: When the holder last renewed it.}
      strategy: {type: string, partly: only an external controller reads it}
