# Node. See meta.yaml for the notation.
package: io.k8s.api.core.v1
types:
  Node:
    doc: A board or a kube32-sim process that runs pods.
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      spec: {type: NodeSpec, doc: Desired configuration of the node.}
      status: {type: NodeStatus, doc: "What the node's kubelet last reported."}
  NodeSpec:
    doc: Desired configuration of the node.
    fields:
      configSource: {type: NodeConfigSource, idle: Kubernetes has removed this feature}
      externalID: {type: string, idle: Kubernetes has removed this feature}
      podCIDR: {type: string, doc: Addresses for pods., idle: pod addresses do not depend on the node}
      podCIDRs: {type: "[string]", list: set, idle: pod addresses do not depend on the node}
      podPreemptionPolicy: {type: NodePodPreemptionPolicy, idle: pods have no priorities}
      providerID: {type: string, doc: The node's ID at its cloud provider.}
      taints: {type: "[Taint]", doc: Taints that keep pods away.}
      unschedulable: {type: bool, doc: "If true, the node is cordoned and receives no new or migrating pods."}
  NodeStatus:
    doc: "What the node's kubelet last reported."
    fields:
      addresses: {type: "[NodeAddress]", merge: type, doc: Addresses at which the node is reached.}
      allocatable: {type: "{quantity}", doc: Resources available to pods.}
      capacity: {type: "{quantity}", doc: All resources of the node.}
      conditions: {type: "[NodeCondition]", merge: type, doc: "Ready and MemoryPressure, among others."}
      config: {type: NodeConfigStatus, doc: Not used.}
      daemonEndpoints: {type: NodeDaemonEndpoints, doc: Ports of the kubelet.}
      declaredFeatures: {type: "[string]", doc: Not used.}
      features: {type: NodeFeatures, doc: Not used.}
      images: {type: "[ContainerImage]", doc: "Modules in the node's cache."}
      nodeInfo: {type: NodeSystemInfo, doc: System information about the node.}
      phase: {type: string, doc: Deprecated.}
      runtimeHandlers: {type: "[NodeRuntimeHandler]", doc: Not used.}
      volumesAttached: {type: "[AttachedVolume]", doc: Not used.}
      volumesInUse: {type: "[string]", doc: "Workloads with saved state here. The scheduler prefers this node for their pods."}
  NodeConfigSource:
    fields:
      configMap: {type: ConfigMapNodeConfigSource, doc: Not used.}
  NodePodPreemptionPolicy:
    fields:
      disableResizePreemption: {type: "[string]", doc: Not used.}
  Taint:
    doc: Keeps pods away that do not tolerate it.
    fields:
      effect: {type: "string!", enum: [NoSchedule, PreferNoSchedule, NoExecute], doc: "NoSchedule, PreferNoSchedule or NoExecute."}
      key: {type: "string!", doc: Key of the taint.}
      timeAdded: {type: time, doc: When it was added.}
      value: {type: string, doc: Value of the taint.}
  NodeAddress:
    doc: One address of the node.
    fields:
      address: {type: "string!", doc: The address.}
      type: {type: "string!", doc: "Hostname, InternalIP or ExternalIP."}
  NodeCondition:
    doc: A condition of the node.
    fields:
      lastHeartbeatTime: {type: time, doc: When it was last reported.}
      lastTransitionTime: {type: time, doc: When the status last changed.}
      message: {type: string, doc: Human-readable reason.}
      reason: {type: string, doc: Machine-readable reason.}
      status: {type: "string!", doc: "True, False or Unknown."}
      type: {type: "string!", doc: "Ready or MemoryPressure, among others."}
  NodeConfigStatus:
    fields:
      active: {type: NodeConfigSource, doc: Not used.}
      assigned: {type: NodeConfigSource, doc: Not used.}
      error: {type: string, doc: Not used.}
      lastKnownGood: {type: NodeConfigSource, doc: Not used.}
  NodeDaemonEndpoints:
    doc: "Ports of the node's kubelet."
    fields:
      kubeletEndpoint: {type: DaemonEndpoint, doc: "Port of the kubelet's endpoints."}
  NodeFeatures:
    fields:
      supplementalGroupsPolicy: {type: bool, doc: Not used.}
  ContainerImage:
    doc: "A module in the node's cache."
    fields:
      names: {type: "[string]", doc: Names of the module.}
      sizeBytes: {type: int64, doc: Size in bytes.}
  NodeSystemInfo:
    doc: System information about the node.
    fields:
      architecture: {type: "string!", doc: "Architecture, such as xtensa, arm64 or amd64."}
      bootID: {type: "string!", doc: Changes each time the node boots.}
      containerRuntimeVersion: {type: "string!", doc: The WebAssembly engine and its version.}
      kernelVersion: {type: "string!", doc: Version of the kernel.}
      kubeProxyVersion: {type: "string!", doc: Deprecated.}
      kubeletVersion: {type: "string!", doc: Version of the kubelet.}
      machineID: {type: "string!", doc: ID of the machine.}
      operatingSystem: {type: "string!", doc: Kind of operating system.}
      osImage: {type: "string!", doc: The operating system.}
      runningInUserNamespace: {type: bool, doc: Not used.}
      swap: {type: NodeSwapStatus, doc: Not used.}
      systemUUID: {type: "string!", doc: ID of the machine.}
  NodeRuntimeHandler:
    fields:
      features: {type: NodeRuntimeHandlerFeatures, doc: Not used.}
      name: {type: string, doc: Not used.}
  AttachedVolume:
    fields:
      devicePath: {type: "string!", doc: Not used.}
      name: {type: "string!", doc: Not used.}
  ConfigMapNodeConfigSource:
    fields:
      kubeletConfigKey: {type: "string!", doc: Not used.}
      name: {type: "string!", doc: Not used.}
      namespace: {type: "string!", doc: Not used.}
      resourceVersion: {type: string, doc: Not used.}
      uid: {type: string, doc: Not used.}
  DaemonEndpoint:
    doc: One port.
    fields:
      Port: {type: "int32!", doc: Port number.}
  NodeSwapStatus:
    fields:
      capacity: {type: int64, doc: Not used.}
  NodeRuntimeHandlerFeatures:
    fields:
      recursiveReadOnlyMounts: {type: bool, doc: Not used.}
      userNamespaces: {type: bool, doc: Not used.}
