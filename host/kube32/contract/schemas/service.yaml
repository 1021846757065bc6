# Service, Endpoints, ServiceAccount, PersistentVolumeClaim, PodTemplateSpec. See meta.yaml for the notation.
package: io.k8s.api.core.v1
types:
  Service:
    doc: A name for the pods that a selector selects, and the ports by which they are reached.
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      spec: {type: ServiceSpec, doc: The selected pods and the ports.}
      status: {type: ServiceStatus, doc: Where the Service is reached from outside.}
  ServiceSpec:
    doc: The selected pods and the ports.
    fields:
      allocateLoadBalancerNodePorts: {type: bool, doc: Whether a LoadBalancer gets NodePorts too.}
      clusterIP: {type: string, doc: "A virtual address that the server allocates, or None. It is not routed; use the Service's name."}
      clusterIPs: {type: "[string]", list: atomic, doc: "clusterIP, as a list."}
      externalIPs: {type: "[string]", list: atomic, doc: External addresses. Kube32 does not listen on them., idle: "use a Service of type NodePort"}
      externalName: {type: string, doc: The DNS name that a Service of type ExternalName refers to., idle: "pods call outside hosts by their own names"}
      externalTrafficPolicy: {type: string, enum: [Cluster, Local], doc: Whether a NodePort sends requests to pods of other nodes., idle: "every Ready pod may get the request", idle_unless: [Cluster]}
      healthCheckNodePort: {type: int32, idle: there is no load balancer to check it}
      internalTrafficPolicy: {type: string, enum: [Cluster, Local], doc: Whether requests from inside go to pods of other nodes., idle: "every Ready pod may get the request", idle_unless: [Cluster]}
      ipFamilies: {type: "[string]", list: atomic, doc: IPv4.}
      ipFamilyPolicy: {type: string, enum: [SingleStack, PreferDualStack, RequireDualStack], doc: SingleStack.}
      loadBalancerClass: {type: string, doc: The implementation of the load balancer.}
      loadBalancerIP: {type: string, idle: "there is no load balancer"}
      loadBalancerSourceRanges: {type: "[string]", list: atomic, doc: "Refused unless it contains 0.0.0.0/0: a NodePort accepts every address."}
      ports: {type: "[ServicePort]", merge: port, keys: [port, protocol], doc: The ports.}
      publishNotReadyAddresses: {type: bool, doc: Whether pods that are not Ready are endpoints too.}
      selector: {type: "{string}", atomic: true, doc: Labels of the pods.}
      sessionAffinity: {type: string, enum: [None, ClientIP], doc: "With None, requests are distributed round robin."}
      sessionAffinityConfig: {type: SessionAffinityConfig, doc: How long an affinity lasts.}
      trafficDistribution: {type: string, doc: Which endpoints are preferred., idle: "every Ready pod may get the request"}
      type: {type: string, enum: [ClusterIP, NodePort, LoadBalancer, ExternalName], doc: ClusterIP is reached by name. NodePort also opens a port on every node.}
  ServicePort:
    doc: One port.
    fields:
      appProtocol: {type: string, doc: Application protocol of the port.}
      name: {type: string, doc: "Name of the port; needed when there are several."}
      nodePort: {type: int32, doc: "Port on every node, 30000 to 32767; allocated by the server if unset."}
      port: {type: "int32!", doc: The port of the Service.}
      protocol: {type: string, enum: [TCP, UDP, SCTP], doc: "TCP, the default.", idle: pods are reached only over TCP, idle_unless: [TCP]}
      targetPort: {type: int-or-string, doc: "Port of the pods, by number or by name."}
  SessionAffinityConfig:
    doc: How long an affinity lasts.
    fields:
      clientIP: {type: ClientIPConfig, doc: Client IP affinity settings.}
  ClientIPConfig:
    doc: Session affinity by client IP.
    fields:
      timeoutSeconds: {type: int32, doc: Duration in seconds., idle: a client's address always selects the same pod, idle_unless: [10800]}
  ServiceStatus:
    doc: Where the Service is reached from outside.
    fields:
      conditions: {type: "[Condition]", merge: type, doc: Observed conditions.}
      loadBalancer: {type: LoadBalancerStatus, doc: Load balancer status.}
  LoadBalancerStatus:
    doc: Addresses of a load balancer.
    fields:
      ingress: {type: "[LoadBalancerIngress]", list: atomic, doc: The addresses.}
  LoadBalancerIngress:
    doc: One address of a load balancer.
    fields:
      hostname: {type: string, doc: Its name.}
      ip: {type: string, doc: Its IP address.}
      ipMode: {type: string, doc: "How the address is used: VIP or Proxy."}
      ports: {type: "[PortStatus]", list: atomic, doc: Its ports.}
  PortStatus:
    doc: One port of a load balancer.
    fields:
      error: {type: string, doc: Human-readable description of the cause.}
      port: {type: "int32!", doc: The port.}
      protocol: {type: "string!", doc: "TCP, UDP or SCTP."}
  Endpoints:
    doc: "The pods behind a Service, computed when it is read."
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      subsets: {type: "[EndpointSubset]", list: atomic, doc: Addresses with the same ports.}
  EndpointSubset:
    doc: Addresses with the same ports.
    fields:
      addresses: {type: "[EndpointAddress]", list: atomic, doc: Pods that are Ready.}
      notReadyAddresses: {type: "[EndpointAddress]", list: atomic, doc: Pods that are not Ready.}
      ports: {type: "[EndpointPort]", list: atomic, doc: Their ports.}
  EndpointAddress:
    atomic: true
    doc: One pod's address.
    fields:
      hostname: {type: string, doc: Hostname of the pod.}
      ip: {type: "string!", doc: "The pod's IP address."}
      nodeName: {type: string, doc: The pod's node.}
      targetRef: {type: ObjectReference, doc: The pod.}
  EndpointPort:
    atomic: true
    doc: One port.
    fields:
      appProtocol: {type: string, doc: Application protocol of the port.}
      name: {type: string, doc: "Name of the Service's port."}
      port: {type: "int32!", doc: The port of the pods.}
      protocol: {type: string, doc: "TCP, UDP or SCTP."}
  ServiceAccount:
    doc: An identity for programs in the cluster.
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      automountServiceAccountToken: {type: bool, doc: Whether a token is mounted into its pods.}
      imagePullSecrets: {type: "[LocalObjectReference]", list: atomic, idle: set it in the pod}
      secrets: {type: "[ObjectReference]", merge: name, doc: Secrets that its pods may use., idle: a pod can mount every Secret of its namespace}
  PersistentVolumeClaim:
    doc: A claim on the storage of a node.
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      spec: {type: PersistentVolumeClaimSpec, doc: Desired state.}
      status: {type: PersistentVolumeClaimStatus, doc: Observed status.}
  PersistentVolumeClaimStatus:
    doc: Observed status.
    fields:
      accessModes: {type: "[string]", list: atomic, doc: The access modes of the volume.}
      allocatedResourceStatuses: {type: "{string}", doc: Not used.}
      allocatedResources: {type: "{quantity}", doc: Not used.}
      capacity: {type: "{quantity}", doc: The capacity of the volume.}
      conditions: {type: "[PersistentVolumeClaimCondition]", merge: type, doc: Observed conditions.}
      currentVolumeAttributesClassName: {type: string, doc: Not used.}
      modifyVolumeStatus: {type: ModifyVolumeStatus, doc: Not used.}
      phase: {type: string, enum: [Pending, Bound, Lost], doc: "Pending until a pod that uses it has a node, then Bound."}
  PersistentVolumeClaimCondition:
    doc: A condition of the claim.
    fields:
      lastProbeTime: {type: time, doc: When the condition was last checked.}
      lastTransitionTime: {type: time, doc: When the status last changed.}
      message: {type: string, doc: Human-readable reason.}
      reason: {type: string, doc: Machine-readable reason.}
      status: {type: "string!", doc: "True, False or Unknown."}
      type: {type: "string!", doc: Type of the condition.}
  ModifyVolumeStatus:
    doc: Not used.
    fields:
      status: {type: "string!", doc: Not used.}
      targetVolumeAttributesClassName: {type: string, doc: Not used.}
  PodTemplateSpec:
    doc: A template from which a controller creates pods.
    fields:
      metadata: {type: ObjectMeta, doc: Labels and annotations of the pods.}
      spec: {type: PodSpec, doc: Specification of the pods.}
