# EndpointSlice. See meta.yaml for the notation.
package: io.k8s.api.discovery.v1
types:
  EndpointSlice:
    doc: "The pods behind a Service, computed when it is read."
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      addressType: {type: "string!", enum: [IPv4, IPv6, FQDN], doc: Address type.}
      endpoints: {type: "[Endpoint]!", list: atomic, doc: The pods.}
      ports: {type: "[EndpointSlicePort]", list: atomic, doc: Their ports.}
  Endpoint:
    doc: One pod.
    fields:
      addresses: {type: "[string]!", list: set, doc: Its address.}
      conditions: {type: EndpointConditions, doc: Whether the endpoint can receive requests.}
      deprecatedTopology: {type: "{string}", doc: Deprecated.}
      hints: {type: EndpointHints, doc: Topology hints for the endpoint.}
      hostname: {type: string, doc: Hostname of the pod.}
      nodeName: {type: string, doc: Its node.}
      targetRef: {type: ObjectReference, doc: The pod.}
      zone: {type: string, doc: Zone of its node.}
  EndpointConditions:
    doc: Whether a pod can receive requests.
    fields:
      ready: {type: bool, doc: It is Ready and not being deleted.}
      serving: {type: bool, doc: It is Ready.}
      terminating: {type: bool, doc: It is being deleted.}
  EndpointHints:
    doc: Hints on which clients should use the endpoint.
    fields:
      forNodes: {type: "[ForNode]", list: atomic, doc: Nodes that should use it.}
      forZones: {type: "[ForZone]", list: atomic, doc: Zones that should use it.}
  ForNode:
    doc: A node.
    fields:
      name: {type: "string!", doc: Name of the node.}
  ForZone:
    doc: A zone.
    fields:
      name: {type: "string!", doc: Name of the zone.}
  EndpointSlicePort:
    doc: One port.
    fields:
      appProtocol: {type: string, doc: Application protocol of the port.}
      name: {type: string, doc: "Name of the Service's port."}
      port: {type: int32, doc: The port of the pods.}
      protocol: {type: string, doc: "TCP, UDP or SCTP."}
