# Pod: what is asked for. See meta.yaml for the notation.
package: io.k8s.api.core.v1
types:
  Pod:
    doc: "WebAssembly modules that run on one node, mostly one. A request pod (exports k32_handle, k32_tick or k32_event) can move between nodes with its state."
    fields:
      apiVersion: {type: string, doc: "Version of the object's schema: group/version, or v1 for the core group."}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: "Name, labels and the other data that every object has."}
      spec: {type: PodSpec, doc: What the pod is to be.}
      status: {type: PodStatus, doc: What the kubelet last saw of it. Read only.}
  PodSpec:
    doc: "What the pod is to be. After creation only activeDeadlineSeconds, tolerations (more of them) and terminationGracePeriodSeconds change."
    fields:
      activeDeadlineSeconds: {type: int64, doc: Seconds after which the pod is failed.}
      affinity: {type: Affinity, doc: Rules on where the pod may run.}
      automountServiceAccountToken: {type: bool, doc: Whether the pod gets a token of its ServiceAccount. Kube32 pods get one by a projected volume only.}
      containers: {type: "[Container]!", merge: name, doc: The containers. A pod that moves has one.}
      dnsConfig: {type: PodDNSConfig, doc: "DNS of the pod.", idle: "pods have no sockets"}
      dnsPolicy: {type: string, enum: [ClusterFirst, ClusterFirstWithHostNet, Default, None], doc: "DNS of the pod.", idle: "pods have no sockets", idle_unless: ClusterFirst}
      enableServiceLinks: {type: bool, doc: "Services as environment variables, true by default."}
      ephemeralContainers: {type: "[EphemeralContainer]", merge: name, doc: Containers added for debugging. Kube32 takes none.}
      evictionResponders: {type: "[EvictionResponder]", idle: "evictions ask nobody"}
      hostAliases: {type: "[HostAlias]", merge: ip, doc: Entries of /etc/hosts., idle: "pods have no sockets"}
      hostIPC: {type: bool, doc: "Use the node's IPC.", idle: "modules are no processes"}
      hostNetwork: {type: bool, doc: "Use the node's network.", idle: "pods have no sockets"}
      hostPID: {type: bool, doc: "Use the node's processes.", idle: "modules are no processes"}
      hostUsers: {type: bool, doc: "Use the node's users. Without effect."}
      hostname: {type: string, doc: Hostname of the pod.}
      hostnameOverride: {type: string, idle: "set hostname"}
      imagePullSecrets: {type: "[LocalObjectReference]", merge: name, doc: "Registry credentials for oci:// images."}
      initContainers: {type: "[Container]", merge: name, doc: "Containers that run before the others, one after the other, each to its end."}
      nodeName: {type: string, doc: "Node that runs the pod. Empty: the scheduler chooses one. A move sets it to the target."}
      nodeSelector: {type: "{string}", atomic: true, doc: "Labels that the node must have. A move adds its target's nodeSelector to these."}
      os: {type: PodOS, doc: Operating system that the pod needs. Without effect.}
      overhead: {type: "{quantity}", doc: "Resources that the pod takes beyond its container's."}
      preemptionPolicy: {type: string, doc: Whether it may push others away., idle: "no pod pushes others away", idle_unless: PreemptLowerPriority}
      priority: {type: int32, doc: Importance of the pod; higher comes first.}
      priorityClassName: {type: string, doc: Name of the priority., idle: "no pod pushes others away"}
      readinessGates: {type: "[PodReadinessGate]", doc: Further conditions that must be True for the pod to be Ready.}
      resourceClaims: {type: "[PodResourceClaim]", merge: name, retain: true, idle: "there are no device drivers"}
      resources: {type: ResourceRequirements, doc: Resources of the pod as a whole., idle: "each container has its own"}
      restartPolicy: {type: string, enum: [Always, OnFailure, Never], doc: "When a container that ended starts again: Always (default), OnFailure or Never. A restart begins without the state."}
      runtimeClassName: {type: string, idle: "a node has one engine"}
      schedulerName: {type: string, doc: "Scheduler that chooses the node, default-scheduler by default."}
      schedulingGates: {type: "[PodSchedulingGate]", merge: name, doc: "While there are any, the scheduler leaves the pod alone."}
      schedulingGroup: {type: PodSchedulingGroup, idle: "each pod is scheduled by itself"}
      securityContext: {type: PodSecurityContext, doc: Privileges of all containers.}
      serviceAccount: {type: string, doc: "serviceAccountName, under its older name."}
      serviceAccountName: {type: string, doc: ServiceAccount of the pod. Kube32 pods call no API.}
      setHostnameAsFQDN: {type: bool, idle: "pods have no DNS names"}
      shareProcessNamespace: {type: bool, idle: "modules are no processes"}
      subdomain: {type: string, doc: Subdomain of the pod.}
      terminationGracePeriodSeconds: {type: int64, doc: "Seconds that a running call gets when the pod is deleted, 30 by default."}
      tolerations: {type: "[Toleration]", doc: Taints that the pod tolerates. Nodes that are not ready or not reachable are tolerated for 300 s by default.}
      topologySpreadConstraints: {type: "[TopologySpreadConstraint]", merge: topologyKey, keys: [topologyKey, whenUnsatisfiable], doc: How pods spread over nodes., idle: "pods of one owner are spread over the nodes anyway"}
      volumes: {type: "[Volume]", merge: name, retain: true, doc: Volumes that the container may mount.}
  Affinity:
    doc: Rules on where the pod may run.
    fields:
      nodeAffinity: {type: NodeAffinity, doc: "Rules on the node's labels."}
      podAffinity: {type: PodAffinity, doc: Rules to run near other pods.}
      podAntiAffinity: {type: PodAntiAffinity, doc: Rules to run away from other pods.}
  Container:
    doc: "The pod's container: the module and how it runs."
    fields:
      args: {type: "[string]", doc: "Arguments of a WASI program, after command. $(NAME) is replaced by that variable."}
      command: {type: "[string]", doc: "The start of a WASI program's argv; the container's name by default. The image alone decides what runs."}
      env: {type: "[EnvVar]", merge: name, doc: "Environment variables, read with k32_env_get or through WASI."}
      envFrom: {type: "[EnvFromSource]", doc: ConfigMaps and Secrets whose keys become environment variables.}
      image: {type: string, doc: "The module: wasm://NAME for a Module object, or wasm://inline/NAME for the annotation kube32.io/wasm-base64."}
      imagePullPolicy: {type: string, enum: [Always, IfNotPresent, Never], doc: "When the module is fetched. Nodes cache modules by digest, so it changes nothing."}
      lifecycle: {type: Lifecycle, doc: What to do when the container starts or stops.}
      livenessProbe: {type: Probe, doc: Check after whose failure the container starts again.}
      name: {type: "string!", doc: "Name of the container, a DNS label."}
      ports: {type: "[ContainerPort]", merge: containerPort, keys: [containerPort, protocol], doc: Ports that the container is said to serve.}
      readinessProbe: {type: Probe, doc: Check after whose failure the pod is not Ready.}
      resizePolicy: {type: "[ContainerResizePolicy]", idle: "a change of resources starts the container again"}
      resources: {type: ResourceRequirements, doc: "What the container needs and may use. limits.memory caps linear memory in bytes, also below a 64 KiB page."}
      restartPolicy: {type: string, doc: "Not used: init containers end before the others start."}
      restartPolicyRules: {type: "[ContainerRestartRule]", idle: "the restartPolicy of the pod decides"}
      securityContext: {type: SecurityContext, doc: Privileges of the container; capabilities grant hardware.}
      startupProbe: {type: Probe, doc: Check that comes before the others.}
      stdin: {type: bool, idle: "modules read no terminal"}
      stdinOnce: {type: bool, idle: "modules read no terminal"}
      terminationMessagePath: {type: string, doc: "File with the container's last words."}
      terminationMessagePolicy: {type: string, enum: [File, FallbackToLogsOnError], doc: Where the last words come from.}
      tty: {type: bool, idle: "modules read no terminal"}
      volumeDevices: {type: "[VolumeDevice]", merge: devicePath, doc: Raw block devices., idle: "there are no block devices"}
      volumeMounts: {type: "[VolumeMount]", merge: mountPath, doc: "Where volumes appear: the paths that k32_fs_open reaches."}
      workingDir: {type: string, doc: Working directory., idle: "modules open files by their whole path"}
  PodDNSConfig:
    fields:
      nameservers: {type: "[string]", doc: Addresses of DNS servers.}
      options: {type: "[PodDNSConfigOption]", doc: Options of the resolver.}
      searches: {type: "[string]", doc: Domains that are tried.}
  EphemeralContainer:
    doc: A container added for debugging. Kube32 does not run these.
    extends: Container
    fields:
      targetContainerName: {type: string, doc: The container to debug.}
  EvictionResponder:
    fields:
      name: {type: "string!", doc: Not used.}
      priority: {type: "int32!", doc: Not used.}
  HostAlias:
    fields:
      hostnames: {type: "[string]", doc: The names.}
      ip: {type: "string!", doc: The address.}
  LocalObjectReference:
    atomic: true
    doc: Names an object of the same namespace.
    fields:
      name: {type: string, doc: Name of the object.}
  PodOS:
    fields:
      name: {type: "string!", doc: linux or windows.}
  PodReadinessGate:
    doc: A condition that must be True for the pod to be Ready.
    fields:
      conditionType: {type: "string!", doc: Type of the condition.}
  PodResourceClaim:
    fields:
      name: {type: "string!", doc: Name of the claim in the pod.}
      resourceClaimName: {type: string, doc: The claim.}
      resourceClaimTemplateName: {type: string, doc: The template of the claim.}
  ResourceRequirements:
    doc: What the container needs and may use.
    fields:
      claims: {type: "[ResourceClaim]", keys: [name], doc: Not used.}
      limits: {type: "{quantity}", doc: "The most that the container may use: memory in bytes, cpu, hardware.kube32.io/ and esp32.io/ resources."}
      requests: {type: "{quantity}", doc: What the node must have free. What limits name and requests do not is requested.}
  PodSchedulingGate:
    fields:
      name: {type: "string!", doc: Name of the gate.}
  PodSchedulingGroup:
    fields:
      podGroupName: {type: string, doc: Not used.}
  PodSecurityContext:
    doc: Privileges of all containers of the pod.
    fields:
      appArmorProfile: {type: AppArmorProfile, doc: "Without effect: modules are no processes."}
      fsGroup: {type: int64, doc: "Without effect: modules are no processes."}
      fsGroupChangePolicy: {type: string, doc: "Without effect: modules are no processes."}
      runAsGroup: {type: int64, doc: "Without effect: modules are no processes."}
      runAsNonRoot: {type: bool, doc: "Without effect: modules are no processes."}
      runAsUser: {type: int64, doc: "Without effect: modules are no processes."}
      seLinuxChangePolicy: {type: string, doc: "Without effect: modules are no processes."}
      seLinuxOptions: {type: SELinuxOptions, doc: "Without effect: modules are no processes."}
      seccompProfile: {type: SeccompProfile, doc: "Without effect: modules are no processes."}
      supplementalGroups: {type: "[int64]", doc: "Without effect: modules are no processes."}
      supplementalGroupsPolicy: {type: string, doc: "Without effect: modules are no processes."}
      sysctls: {type: "[Sysctl]", idle: "modules are no processes"}
      windowsOptions: {type: WindowsSecurityContextOptions, doc: "Without effect: modules are no processes."}
  Toleration:
    doc: A taint that the pod tolerates.
    fields:
      effect: {type: string, enum: [NoSchedule, PreferNoSchedule, NoExecute], doc: Effect of the taint; empty for all.}
      key: {type: string, doc: Key of the taint; empty with Exists tolerates all.}
      operator: {type: string, enum: [Exists, Equal, Lt, Gt], doc: Exists or Equal (default).}
      tolerationSeconds: {type: int64, doc: Seconds for which a NoExecute taint is tolerated; unset for ever.}
      value: {type: string, doc: Value of the taint.}
  TopologySpreadConstraint:
    fields:
      labelSelector: {type: LabelSelector, doc: Which pods are counted.}
      matchLabelKeys: {type: "[string]", doc: Labels of the pod that the counted ones share.}
      maxSkew: {type: "int32!", doc: How uneven it may be.}
      minDomains: {type: int32, doc: How many domains there should be.}
      nodeAffinityPolicy: {type: string, doc: "Honor or Ignore the pod's node affinity."}
      nodeTaintsPolicy: {type: string, doc: Honor or Ignore taints.}
      topologyKey: {type: "string!", doc: The node label whose values are the domains.}
      whenUnsatisfiable: {type: "string!", doc: DoNotSchedule or ScheduleAnyway.}
  NodeAffinity:
    doc: "Rules on the node's labels."
    fields:
      preferredDuringSchedulingIgnoredDuringExecution: {type: "[PreferredSchedulingTerm]", doc: Terms with weights; the node with the largest sum is preferred.}
      requiredDuringSchedulingIgnoredDuringExecution: {type: NodeSelector, doc: What the node must have.}
  PodAffinity:
    doc: Rules to run near other pods.
    fields:
      preferredDuringSchedulingIgnoredDuringExecution: {type: "[WeightedPodAffinityTerm]", doc: Terms with weights.}
      requiredDuringSchedulingIgnoredDuringExecution: {type: "[PodAffinityTerm]", doc: Terms that must all hold.}
  PodAntiAffinity:
    doc: Rules to run away from other pods.
    fields:
      preferredDuringSchedulingIgnoredDuringExecution: {type: "[WeightedPodAffinityTerm]", doc: Terms with weights.}
      requiredDuringSchedulingIgnoredDuringExecution: {type: "[PodAffinityTerm]", doc: Terms that must all hold.}
  EnvVar:
    doc: "An environment variable, read with k32_env_get."
    fields:
      name: {type: "string!", doc: Name of the variable.}
      value: {type: string, doc: "Value, when valueFrom is not used."}
      valueFrom: {type: EnvVarSource, doc: "Where the value comes from, when value is not used."}
  EnvFromSource:
    doc: All keys of a ConfigMap or Secret as environment variables.
    fields:
      configMapRef: {type: ConfigMapEnvSource, doc: The ConfigMap.}
      prefix: {type: string, doc: Put before each name.}
      secretRef: {type: SecretEnvSource, doc: The Secret.}
  Lifecycle:
    doc: What to do when the container starts or stops.
    fields:
      postStart: {type: LifecycleHandler, doc: Right after the start.}
      preStop: {type: LifecycleHandler, doc: Before the container is stopped.}
      stopSignal: {type: string, idle: "modules get no signals"}
  Probe:
    doc: "A check of the container's health."
    fields:
      exec: {type: ExecAction, doc: A command to run., idle: "modules have no commands; the probe counts as passed"}
      failureThreshold: {type: int32, doc: "Failures in a row until it counts as failed, 3 by default."}
      grpc: {type: GRPCAction, doc: A gRPC request., idle: "only HTTP and TCP probes are made; this one counts as passed"}
      httpGet: {type: HTTPGetAction, doc: An HTTP request; 200 to 399 is success.}
      initialDelaySeconds: {type: int32, doc: Seconds after the start until the first check.}
      periodSeconds: {type: int32, doc: "Seconds between checks, 10 by default."}
      successThreshold: {type: int32, doc: "Successes in a row until it counts as well, 1 by default."}
      tcpSocket: {type: TCPSocketAction, doc: Whether the pod takes requests.}
      terminationGracePeriodSeconds: {type: int64, doc: Seconds that a running call gets when the check has failed.}
      timeoutSeconds: {type: int32, doc: "Seconds until a check has failed, 1 by default."}
  ContainerPort:
    doc: "A port that the container is said to serve. Kube32 pods have no sockets: requests come through proxies."
    fields:
      containerPort: {type: "int32!", doc: Number of the port.}
      hostIP: {type: string, idle: "use a Service of type NodePort"}
      hostPort: {type: int32, idle: "use a Service of type NodePort"}
      name: {type: string, doc: "Name of the port, for Services and probes."}
      protocol: {type: string, enum: [TCP, UDP, SCTP], doc: "TCP, UDP or SCTP."}
  ContainerResizePolicy:
    atomic: true
    fields:
      resourceName: {type: "string!", doc: Not used.}
      restartPolicy: {type: "string!", doc: Not used.}
  ContainerRestartRule:
    fields:
      action: {type: "string!", doc: Not used.}
      exitCodes: {type: ContainerRestartRuleOnExitCodes, doc: Not used.}
  SecurityContext:
    doc: Privileges of the container.
    fields:
      allowPrivilegeEscalation: {type: bool, doc: "Without effect: modules are no processes."}
      appArmorProfile: {type: AppArmorProfile, doc: "Without effect: modules are no processes."}
      capabilities: {type: Capabilities, doc: Capabilities to grant.}
      privileged: {type: bool, idle: "modules are no processes"}
      procMount: {type: string, doc: "Without effect: modules are no processes."}
      readOnlyRootFilesystem: {type: bool, doc: "Without effect: modules are no processes."}
      runAsGroup: {type: int64, doc: "Without effect: modules are no processes."}
      runAsNonRoot: {type: bool, doc: "Without effect: modules are no processes."}
      runAsUser: {type: int64, doc: "Without effect: modules are no processes."}
      seLinuxOptions: {type: SELinuxOptions, doc: "Without effect: modules are no processes."}
      seccompProfile: {type: SeccompProfile, doc: "Without effect: modules are no processes."}
      windowsOptions: {type: WindowsSecurityContextOptions, doc: "Without effect: modules are no processes."}
  VolumeDevice:
    doc: A raw block device in the container.
    fields:
      devicePath: {type: "string!", doc: Path of the device.}
      name: {type: "string!", doc: The volume.}
  VolumeMount:
    doc: Where a volume appears in the container.
    fields:
      bindMountOptions: {type: "[string]", doc: Without effect.}
      mountPath: {type: "string!", doc: Path in the container.}
      mountPropagation: {type: string, idle: "nothing else mounts into pods"}
      name: {type: "string!", doc: The volume.}
      readOnly: {type: bool, doc: "True: no writing."}
      recursiveReadOnly: {type: string, doc: Without effect.}
      subPath: {type: string, doc: Path in the volume.}
      subPathExpr: {type: string, doc: "Path in the volume, with variables."}
  PodDNSConfigOption:
    fields:
      name: {type: string, doc: Name of the option.}
      value: {type: string, doc: Value of the option.}
  ResourceClaim:
    fields:
      name: {type: "string!", doc: Name of a claim of the pod.}
      request: {type: string, doc: The request of the claim.}
  AppArmorProfile:
    fields:
      localhostProfile: {type: string, doc: Without effect.}
      type: {type: "string!", doc: Without effect.}
  SELinuxOptions:
    fields:
      level: {type: string, doc: Without effect.}
      role: {type: string, doc: Without effect.}
      type: {type: string, doc: Without effect.}
      user: {type: string, doc: Without effect.}
  SeccompProfile:
    fields:
      localhostProfile: {type: string, doc: Without effect.}
      type: {type: "string!", doc: Without effect.}
  Sysctl:
    fields:
      name: {type: "string!", doc: Without effect.}
      value: {type: "string!", doc: Without effect.}
  WindowsSecurityContextOptions:
    fields:
      gmsaCredentialSpec: {type: string, doc: Without effect.}
      gmsaCredentialSpecName: {type: string, doc: Without effect.}
      hostProcess: {type: bool, doc: Without effect.}
      runAsUserName: {type: string, doc: Without effect.}
  PreferredSchedulingTerm:
    doc: A preference with its weight.
    fields:
      preference: {type: "NodeSelectorTerm!", doc: What the node should have.}
      weight: {type: "int32!", doc: "1 to 100."}
  NodeSelector:
    atomic: true
    doc: Terms of which one must hold.
    fields:
      nodeSelectorTerms: {type: "[NodeSelectorTerm]!", doc: The terms.}
  WeightedPodAffinityTerm:
    doc: A preference with its weight.
    fields:
      podAffinityTerm: {type: "PodAffinityTerm!", doc: The term.}
      weight: {type: "int32!", doc: "1 to 100."}
  PodAffinityTerm:
    doc: Selects pods and the topology in which to be near or away from them.
    fields:
      labelSelector: {type: LabelSelector, doc: Labels of the other pods.}
      matchLabelKeys: {type: "[string]", doc: Labels of the pod that the others share.}
      mismatchLabelKeys: {type: "[string]", doc: Labels of the pod that the others do not share.}
      namespaceSelector: {type: LabelSelector, doc: "Namespaces of the other pods, by labels."}
      namespaces: {type: "[string]", doc: Namespaces of the other pods.}
      topologyKey: {type: "string!", doc: The node label whose values are the places.}
  EnvVarSource:
    doc: "Where an environment variable's value comes from."
    fields:
      configMapKeyRef: {type: ConfigMapKeySelector, doc: A key of a ConfigMap.}
      fieldRef: {type: ObjectFieldSelector, doc: "A field of the pod, such as metadata.name or spec.nodeName."}
      fileKeyRef: {type: FileKeySelector, doc: Not offered.}
      resourceFieldRef: {type: ResourceFieldSelector, doc: A resource of the container.}
      secretKeyRef: {type: SecretKeySelector, doc: A key of a Secret.}
  ConfigMapEnvSource:
    fields:
      name: {type: string, doc: Name of the ConfigMap.}
      optional: {type: bool, doc: Whether it may be missing.}
  SecretEnvSource:
    fields:
      name: {type: string, doc: Name of the Secret.}
      optional: {type: bool, doc: Whether it may be missing.}
  LifecycleHandler:
    fields:
      exec: {type: ExecAction, doc: A command to run., idle: "modules have no commands"}
      httpGet: {type: HTTPGetAction, doc: An HTTP request to the pod or a Service.}
      sleep: {type: SleepAction, doc: A pause.}
      tcpSocket: {type: TCPSocketAction, doc: Not used.}
  ExecAction:
    fields:
      command: {type: "[string]", doc: The command.}
  GRPCAction:
    fields:
      mode: {type: string, doc: Not used.}
      port: {type: "int32!", doc: The port.}
      service: {type: string, doc: The service that is asked about.}
  HTTPGetAction:
    fields:
      host: {type: string, doc: "Of a hook: the Service that is asked, by name or clusterIP. Of a probe: the Host header; the pod itself is asked."}
      httpHeaders: {type: "[HTTPHeader]", doc: Further headers.}
      path: {type: string, doc: "The path, / by default."}
      port: {type: "int-or-string!", doc: A port by number or name.}
      protocol: {type: string, doc: Not used.}
      scheme: {type: string, doc: HTTP or HTTPS., idle: "the node asks the pod directly, without TLS", idle_unless: HTTP}
  TCPSocketAction:
    fields:
      host: {type: string, doc: Without effect.}
      port: {type: "int-or-string!", doc: A port by number or name.}
  ContainerRestartRuleOnExitCodes:
    fields:
      operator: {type: "string!", doc: Not used.}
      values: {type: "[int32]", doc: Not used.}
  Capabilities:
    doc: "Capabilities to add or to drop. Kube32 knows DISPLAY, KEYBOARD, SPEAKER, SD and CHIP_TEMP; a pod with one of them cannot move."
    fields:
      add: {type: "[string]", doc: "Capabilities to grant: DISPLAY, KEYBOARD, SPEAKER, SD or CHIP_TEMP. Each keeps the pod from moving."}
      drop: {type: "[string]", doc: "Without effect: nothing is granted that add does not name."}
  NodeSelectorTerm:
    atomic: true
    doc: Conditions that must all hold.
    fields:
      matchExpressions: {type: "[NodeSelectorRequirement]", doc: "On the node's labels."}
      matchFields: {type: "[NodeSelectorRequirement]", doc: "On the node's fields: metadata.name."}
  ConfigMapKeySelector:
    atomic: true
    fields:
      key: {type: "string!", doc: The key.}
      name: {type: string, doc: Name of the ConfigMap.}
      optional: {type: bool, doc: Whether it may be missing.}
  ObjectFieldSelector:
    atomic: true
    fields:
      apiVersion: {type: string, doc: "Version of the object's schema: group/version, or v1 for the core group."}
      fieldPath: {type: "string!", doc: "Path of the field, such as metadata.name."}
  FileKeySelector:
    atomic: true
    fields:
      key: {type: "string!", doc: Not offered.}
      optional: {type: bool, doc: Not offered.}
      path: {type: "string!", doc: Not offered.}
      volumeName: {type: "string!", doc: Not offered.}
  ResourceFieldSelector:
    atomic: true
    fields:
      containerName: {type: string, doc: The container.}
      divisor: {type: quantity, doc: "The value is divided by this, 1 by default."}
      resource: {type: "string!", doc: "limits.cpu, requests.memory and the like."}
  SecretKeySelector:
    atomic: true
    fields:
      key: {type: "string!", doc: The key.}
      name: {type: string, doc: Name of the Secret.}
      optional: {type: bool, doc: Whether it may be missing.}
  SleepAction:
    fields:
      seconds: {type: "int64!", doc: Seconds.}
  HTTPHeader:
    fields:
      name: {type: "string!", doc: Name of the header.}
      value: {type: "string!", doc: Its value.}
  NodeSelectorRequirement:
    doc: "One condition on a node's label."
    fields:
      key: {type: "string!", doc: The label.}
      operator: {type: "string!", enum: [In, NotIn, Exists, DoesNotExist, Gt, Lt], doc: How the values are compared.}
      values: {type: "[string]", doc: Values.}
