# Ingress, IngressClass, NetworkPolicy. See meta.yaml for the notation.
package: io.k8s.api.networking.v1
types:
  Ingress:
    doc: "Rules by which requests to the nodes' Ingress listeners reach Services."
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      spec: {type: IngressSpec, doc: The rules.}
      status: {type: IngressStatus, doc: Addresses at which the Ingress is served.}
  IngressSpec:
    doc: The rules.
    fields:
      defaultBackend: {type: IngressBackend, doc: Handles requests that match no rule.}
      ingressClassName: {type: string, doc: Name of the IngressClass; kube32 by default.}
      rules: {type: "[IngressRule]", list: atomic, doc: Hosts and paths.}
      tls: {type: "[IngressTLS]", list: atomic, doc: "Refused: Ingresses are served only over plain HTTP."}
  IngressRule:
    doc: The paths of one host.
    fields:
      host: {type: string, doc: "A host name, or a wildcard such as *.example.com for one more label. Empty matches every host."}
      http: {type: HTTPIngressRuleValue, doc: The paths.}
  HTTPIngressRuleValue:
    doc: The paths of one host.
    fields:
      paths: {type: "[HTTPIngressPath]!", list: atomic, doc: The paths.}
  HTTPIngressPath:
    doc: A path and its backend.
    fields:
      backend: {type: "IngressBackend!", doc: The backend that handles requests.}
      path: {type: string, doc: "The path, which must begin with /."}
      pathType: {type: "string!", enum: [Exact, Prefix, ImplementationSpecific], doc: "Exact matches only this path, and Prefix also the paths below it. ImplementationSpecific means Prefix."}
  IngressBackend:
    doc: The backend that handles requests.
    fields:
      resource: {type: TypedLocalObjectReference, idle: "only a Service can be a backend, so requests get 503"}
      service: {type: IngressServiceBackend, doc: A Service.}
  IngressServiceBackend:
    doc: A Service and its port.
    fields:
      name: {type: "string!", doc: The Service.}
      port: {type: ServiceBackendPort, doc: Its port.}
  ServiceBackendPort:
    atomic: true
    doc: A port by name or number.
    fields:
      name: {type: string, doc: Name of the port.}
      number: {type: int32, doc: Number of the port.}
  IngressTLS:
    doc: Hosts to serve with TLS.
    fields:
      hosts: {type: "[string]", list: atomic, doc: The hosts.}
      secretName: {type: string, doc: The Secret with the certificate.}
  IngressStatus:
    doc: Addresses at which the Ingress is served.
    fields:
      loadBalancer: {type: IngressLoadBalancerStatus, doc: "The nodes' listeners."}
  IngressLoadBalancerStatus:
    doc: Addresses of the listeners.
    fields:
      ingress: {type: "[IngressLoadBalancerIngress]", list: atomic, doc: The listeners.}
  IngressLoadBalancerIngress:
    doc: One listener.
    fields:
      hostname: {type: string, doc: Name of the node.}
      ip: {type: string, doc: Address of the node.}
      ports: {type: "[IngressPortStatus]", list: atomic, doc: Its ports.}
  IngressPortStatus:
    doc: "A listener's port."
    fields:
      error: {type: string, doc: Human-readable description of the cause.}
      port: {type: "int32!", doc: The port.}
      protocol: {type: "string!", doc: TCP.}
  IngressClass:
    doc: Names the controller that serves the Ingresses of this class.
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      spec: {type: IngressClassSpec, doc: The controller of the class.}
  IngressClassSpec:
    doc: The controller of the class.
    fields:
      controller: {type: string, doc: "The controller: kube32.io/ingress for the nodes' own listeners."}
      parameters: {type: IngressClassParametersReference, doc: Parameters of the controller., partly: only an external controller reads it}
  IngressClassParametersReference:
    doc: An object with settings.
    fields:
      apiGroup: {type: string, doc: API group of the object.}
      kind: {type: "string!", doc: Kind of the object.}
      name: {type: "string!", doc: Name of the object.}
      namespace: {type: string, doc: Namespace of the object.}
      scope: {type: string, enum: [Cluster, Namespace], doc: Cluster or Namespace.}
  NetworkPolicy:
    doc: Limits what the selected pods may call, and who may call them.
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      spec: {type: NetworkPolicySpec, doc: The pods and their rules.}
  NetworkPolicySpec:
    doc: The pods and their rules.
    fields:
      egress: {type: "[NetworkPolicyEgressRule]", list: atomic, doc: A call must match a rule of a policy that selects the pod.}
      ingress: {type: "[NetworkPolicyIngressRule]", list: atomic, doc: A request or peer must match a rule of a policy that selects the pod.}
      podSelector: {type: LabelSelector, doc: The pods of this namespace; all if it is empty.}
      policyTypes: {type: "[string]", list: atomic, doc: "Ingress, Egress or both."}
  NetworkPolicyEgressRule:
    doc: Allows calls that match a peer and a port.
    fields:
      ports: {type: "[NetworkPolicyPort]", list: atomic, doc: Empty matches all.}
      to: {type: "[NetworkPolicyPeer]", list: atomic, doc: Empty matches all.}
  NetworkPolicyIngressRule:
    doc: Allows requests and peers that match a source and a port.
    fields:
      from: {type: "[NetworkPolicyPeer]", list: atomic, doc: Empty matches all.}
      ports: {type: "[NetworkPolicyPort]", list: atomic, doc: Empty matches all.}
  NetworkPolicyPeer:
    doc: Addresses or pods.
    fields:
      ipBlock: {type: IPBlock, doc: Addresses of hosts or pods.}
      namespaceSelector: {type: LabelSelector, doc: "The pods' namespaces; by default the policy's."}
      podSelector: {type: LabelSelector, doc: The pods; all if it is missing.}
  NetworkPolicyPort:
    doc: A port or a range of ports.
    fields:
      endPort: {type: int32, doc: The last port of a range.}
      port: {type: int-or-string, doc: "The host's port, or the pod's by number or name."}
      protocol: {type: string, enum: [SCTP, TCP, UDP], doc: "TCP, the default, or UDP. Pods do not use SCTP."}
  IPBlock:
    doc: A range of addresses.
    fields:
      cidr: {type: "string!", doc: Such as 192.168.1.0/24.}
      except: {type: "[string]", list: atomic, doc: Ranges inside it that do not match.}
