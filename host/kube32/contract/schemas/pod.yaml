# Pod: what is asked for. See meta.yaml for the notation.
package: io.k8s.api.core.v1
types:
  Pod:
    doc: "One or more WebAssembly modules that run on one node. A request pod (exports k32_handle, k32_tick or k32_event) can migrate between nodes with its state."
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      spec: {type: PodSpec, doc: Desired state of the pod.}
      status: {type: PodStatus, doc: Most recently observed status. Read-only.}
  PodSpec:
    doc: "Desired state of a pod. After creation, only images, activeDeadlineSeconds and terminationGracePeriodSeconds can change, tolerations can be added, and scheduling gates removed."
    fields:
      activeDeadlineSeconds: {type: int64, doc: Seconds after which the pod fails.}
      affinity: {type: Affinity, doc: Rules on where the pod may run.}
      automountServiceAccountToken: {type: bool, doc: Whether the pod's calls to the API server carry its ServiceAccount's token.}
      containers: {type: "[Container]!", merge: name, doc: The containers. Only a pod with one container can migrate.}
      dnsConfig: {type: PodDNSConfig, doc: DNS settings., idle: "pods do not resolve names themselves"}
      dnsPolicy: {type: string, enum: [ClusterFirst, ClusterFirstWithHostNet, Default, None], doc: DNS settings., idle: "pods do not resolve names themselves", idle_unless: [ClusterFirst]}
      enableServiceLinks: {type: bool, doc: "Services as environment variables, true by default."}
      ephemeralContainers: {type: "[EphemeralContainer]", merge: name, doc: Containers added for debugging. Not supported.}
      evictionResponders: {type: "[EvictionResponder]", idle: evictions have no responders}
      hostAliases: {type: "[HostAlias]", merge: ip, doc: Entries of /etc/hosts., idle: "pods do not resolve names themselves"}
      hostIPC: {type: bool, doc: "Use the node's IPC.", idle: WebAssembly pods have no processes}
      hostNetwork: {type: bool, doc: "Use the node's network.", idle: "use a Service, or a hostPort with the capability SOCKETS"}
      hostPID: {type: bool, doc: Use the node's PID namespace., idle: WebAssembly pods have no processes}
      hostUsers: {type: bool, idle: WebAssembly pods have no processes, idle_unless: [true]}
      hostname: {type: string, doc: Hostname of the pod.}
      hostnameOverride: {type: string, idle: "set spec.hostname instead"}
      imagePullSecrets: {type: "[LocalObjectReference]", merge: name, doc: "Registry credentials for oci:// images."}
      initContainers: {type: "[Container]", merge: name, doc: "Containers that run before the others, one at a time, each to completion."}
      nodeName: {type: string, doc: "Node that runs the pod. If empty, the scheduler chooses one. A migration sets it to the target."}
      nodeSelector: {type: "{string}", atomic: true, doc: Labels that the node must have. A migration adds its target's nodeSelector to these.}
      os: {type: PodOS, doc: Operating system that the pod needs., idle: modules need no operating system}
      overhead: {type: "{quantity}", doc: Resources that the pod uses beyond its containers'.}
      preemptionPolicy: {type: string, doc: Whether it may preempt other pods., idle: pods have no priorities, idle_unless: [PreemptLowerPriority]}
      priority: {type: int32, doc: Priority of the pod., idle: pods have no priorities}
      priorityClassName: {type: string, doc: Name of the PriorityClass., idle: pods have no priorities}
      readinessGates: {type: "[PodReadinessGate]", doc: Extra conditions that must be True for the pod to be Ready.}
      resourceClaims: {type: "[PodResourceClaim]", merge: name, retain: true, idle: "Dynamic Resource Allocation is not supported"}
      resources: {type: ResourceRequirements, doc: Resources of the pod as a whole., idle: "set resources on each container"}
      restartPolicy: {type: string, enum: [Always, OnFailure, Never], doc: "When a terminated container restarts: Always (default), OnFailure or Never. A restart discards its state."}
      runtimeClassName: {type: string, idle: "each node has one runtime"}
      schedulerName: {type: string, doc: "Scheduler that chooses the node, default-scheduler by default."}
      schedulingGates: {type: "[PodSchedulingGate]", merge: name, doc: The pod is not scheduled while this list has entries.}
      schedulingGroup: {type: PodSchedulingGroup, idle: "pods are scheduled individually"}
      securityContext: {type: PodSecurityContext, doc: Privileges of all containers.}
      serviceAccount: {type: string, doc: "serviceAccountName, under its older name."}
      serviceAccountName: {type: string, doc: The ServiceAccount as which the pod calls the API server.}
      setHostnameAsFQDN: {type: bool, idle: "pods have no DNS names"}
      shareProcessNamespace: {type: bool, idle: WebAssembly pods have no processes}
      subdomain: {type: string, doc: Subdomain of the pod., partly: "Endpoints list the hostname, but pods have no DNS names"}
      terminationGracePeriodSeconds: {type: int64, doc: "Grace period of a running call when the pod is deleted, 30 by default."}
      tolerations: {type: "[Toleration]", doc: Taints that the pod tolerates. Nodes that are not ready or not reachable are tolerated for 300 s by default.}
      topologySpreadConstraints: {type: "[TopologySpreadConstraint]", merge: topologyKey, keys: [topologyKey, whenUnsatisfiable], doc: How pods spread over nodes., idle: "the scheduler only prefers to spread one owner's pods; podAntiAffinity can require it"}
      volumes: {type: "[Volume]", merge: name, retain: true, doc: Volumes that containers may mount.}
  Affinity:
    doc: Rules on where the pod may run.
    fields:
      nodeAffinity: {type: NodeAffinity, doc: "Rules on the node's labels."}
      podAffinity: {type: PodAffinity, doc: Rules to run near other pods.}
      podAntiAffinity: {type: PodAntiAffinity, doc: Rules to run away from other pods.}
  Container:
    doc: A module and how it runs.
    fields:
      args: {type: "[string]", doc: "Arguments of a WASI program, after command. $(NAME) is replaced by that variable."}
      command: {type: "[string]", doc: "The start of a WASI program's argv; the container's name by default. The image alone decides what runs."}
      env: {type: "[EnvVar]", merge: name, doc: "Environment variables, read with k32_env_get or through WASI."}
      envFrom: {type: "[EnvFromSource]", doc: ConfigMaps and Secrets whose keys become environment variables.}
      image: {type: string, doc: "The module: wasm://NAME for a Module, oci://REGISTRY/NAME:TAG, wasm://inline/NAME or wasm://sd/NAME:TAG."}
      imagePullPolicy: {type: string, enum: [Always, IfNotPresent, Never], doc: "When an oci:// image is pulled. It has no effect on wasm:// images."}
      lifecycle: {type: Lifecycle, doc: What to do when the container starts or stops.}
      livenessProbe: {type: Probe, doc: The container restarts when this probe fails.}
      name: {type: "string!", doc: "Name of the container, a DNS label."}
      ports: {type: "[ContainerPort]", merge: containerPort, keys: [containerPort, protocol], doc: Ports that the container declares.}
      readinessProbe: {type: Probe, doc: The pod is not Ready while this probe fails.}
      resizePolicy: {type: "[ContainerResizePolicy]", idle: changing resources restarts the container}
      resources: {type: ResourceRequirements, doc: "Resource requests and limits. limits.memory caps linear memory in bytes, also below a 64 KiB page."}
      restartPolicy: {type: string, doc: "Refused: init containers exit before the others start."}
      restartPolicyRules: {type: "[ContainerRestartRule]", idle: "the pod's restartPolicy applies"}
      securityContext: {type: SecurityContext, doc: Privileges of the container; capabilities grant hardware.}
      startupProbe: {type: Probe, doc: The other probes start after this one succeeds.}
      stdin: {type: bool, idle: WebAssembly pods have no terminal}
      stdinOnce: {type: bool, idle: WebAssembly pods have no terminal}
      terminationMessagePath: {type: string, doc: File that holds the container's termination message.}
      terminationMessagePolicy: {type: string, enum: [File, FallbackToLogsOnError], doc: Source of the termination message.}
      tty: {type: bool, idle: WebAssembly pods have no terminal}
      volumeDevices: {type: "[VolumeDevice]", merge: devicePath, doc: Raw block devices., idle: "there are no block devices"}
      volumeMounts: {type: "[VolumeMount]", merge: mountPath, doc: "Where volumes appear: the paths that k32_fs_open reaches."}
      workingDir: {type: string, doc: Working directory., idle: modules open files by their absolute path}
  PodDNSConfig:
    fields:
      nameservers: {type: "[string]", doc: Addresses of DNS servers.}
      options: {type: "[PodDNSConfigOption]", doc: Options of the resolver.}
      searches: {type: "[string]", doc: DNS search domains.}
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
    doc: Resource requests and limits.
    fields:
      claims: {type: "[ResourceClaim]", keys: [name], idle: "Dynamic Resource Allocation is not supported"}
      limits: {type: "{quantity}", doc: "Resource limits: memory in bytes, hardware.kube32.io/ and esp32.io/ resources. A cpu limit is the default request, and does not throttle the pod."}
      requests: {type: "{quantity}", doc: What the node must have free. Defaults to the limits.}
  PodSchedulingGate:
    fields:
      name: {type: "string!", doc: Name of the gate.}
  PodSchedulingGroup:
    fields:
      podGroupName: {type: string, doc: Not used.}
  PodSecurityContext:
    doc: Privileges of all containers of the pod.
    fields:
      appArmorProfile: {type: AppArmorProfile, idle: WebAssembly pods have no processes, idle_unless: [{type: RuntimeDefault}]}
      fsGroup: {type: int64, idle: files have no modes or owners}
      fsGroupChangePolicy: {type: string, idle: files have no modes or owners}
      runAsGroup: {type: int64, idle: WebAssembly pods have no processes}
      runAsNonRoot: {type: bool, idle: WebAssembly pods have no processes, idle_unless: [true]}
      runAsUser: {type: int64, idle: WebAssembly pods have no processes}
      seLinuxChangePolicy: {type: string, idle: WebAssembly pods have no processes}
      seLinuxOptions: {type: SELinuxOptions, idle: WebAssembly pods have no processes}
      seccompProfile: {type: SeccompProfile, idle: WebAssembly pods have no processes, idle_unless: [{type: RuntimeDefault}]}
      supplementalGroups: {type: "[int64]", idle: WebAssembly pods have no processes}
      supplementalGroupsPolicy: {type: string, idle: WebAssembly pods have no processes}
      sysctls: {type: "[Sysctl]", idle: WebAssembly pods have no processes}
      windowsOptions: {type: WindowsSecurityContextOptions, idle: WebAssembly pods have no processes}
  Toleration:
    doc: A taint that the pod tolerates.
    fields:
      effect: {type: string, enum: [NoSchedule, PreferNoSchedule, NoExecute], doc: Effect of the taint; empty for all.}
      key: {type: string, doc: Key of the taint; empty with Exists tolerates all.}
      operator: {type: string, enum: [Exists, Equal, Lt, Gt], doc: Exists or Equal (default)., partly: Lt and Gt are treated as Equal, idle_unless: [Equal, Exists]}
      tolerationSeconds: {type: int64, doc: Seconds for which a NoExecute taint is tolerated; forever if unset.}
      value: {type: string, doc: Value of the taint.}
  TopologySpreadConstraint:
    fields:
      labelSelector: {type: LabelSelector, doc: Label selector of the counted pods.}
      matchLabelKeys: {type: "[string]", doc: Labels of the pod that the counted ones share.}
      maxSkew: {type: "int32!", doc: Maximum difference in pod counts between domains.}
      minDomains: {type: int32, doc: Minimum number of domains.}
      nodeAffinityPolicy: {type: string, doc: "Honor or Ignore the pod's node affinity."}
      nodeTaintsPolicy: {type: string, doc: Honor or Ignore taints.}
      topologyKey: {type: "string!", doc: The node label whose values are the domains.}
      whenUnsatisfiable: {type: "string!", doc: DoNotSchedule or ScheduleAnyway.}
  NodeAffinity:
    doc: "Rules on the node's labels."
    fields:
      preferredDuringSchedulingIgnoredDuringExecution: {type: "[PreferredSchedulingTerm]", doc: Weighted terms; the node with the largest sum is preferred.}
      requiredDuringSchedulingIgnoredDuringExecution: {type: NodeSelector, doc: What the node must have.}
  PodAffinity:
    doc: Rules to run near other pods.
    fields:
      preferredDuringSchedulingIgnoredDuringExecution: {type: "[WeightedPodAffinityTerm]", doc: Weighted terms.}
      requiredDuringSchedulingIgnoredDuringExecution: {type: "[PodAffinityTerm]", doc: Terms that must all match.}
  PodAntiAffinity:
    doc: Rules to run away from other pods.
    fields:
      preferredDuringSchedulingIgnoredDuringExecution: {type: "[WeightedPodAffinityTerm]", doc: Weighted terms.}
      requiredDuringSchedulingIgnoredDuringExecution: {type: "[PodAffinityTerm]", doc: Terms that must all match.}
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
      prefix: {type: string, doc: Prefix of each name.}
      secretRef: {type: SecretEnvSource, doc: The Secret.}
  Lifecycle:
    doc: What to do when the container starts or stops.
    fields:
      postStart: {type: LifecycleHandler, doc: Runs after the container starts.}
      preStop: {type: LifecycleHandler, doc: Runs before the container stops.}
      stopSignal: {type: string, idle: "modules receive no signals"}
  Probe:
    doc: "A check of the container's health."
    fields:
      exec: {type: ExecAction, doc: "Refused: modules have no commands."}
      failureThreshold: {type: int32, doc: "Consecutive failures after which the probe fails, 3 by default."}
      grpc: {type: GRPCAction, doc: "Refused: only HTTP and TCP probes are run."}
      httpGet: {type: HTTPGetAction, doc: An HTTP request; 200 to 399 is success.}
      initialDelaySeconds: {type: int32, doc: Seconds after the start until the first check.}
      periodSeconds: {type: int32, doc: "Seconds between checks, 10 by default."}
      successThreshold: {type: int32, doc: "Consecutive successes after which the probe passes, 1 by default."}
      tcpSocket: {type: TCPSocketAction, doc: Checks that the pod accepts requests.}
      terminationGracePeriodSeconds: {type: int64, doc: Grace period of a running call when the probe fails.}
      timeoutSeconds: {type: int32, doc: "Timeout in seconds, 1 by default."}
  ContainerPort:
    doc: "A port that the container declares. HTTP requests come through proxies, and only a hostPort listens on the network."
    fields:
      containerPort: {type: "int32!", doc: Number of the port.}
      hostIP: {type: string, idle: "use a Service of type NodePort", idle_unless: [0.0.0.0]}
      hostPort: {type: int32, idle_without: the capability SOCKETS, doc: "Port of the node, whose peers the container accepts at containerPort.",
                 idle: "use a Service of type NodePort"}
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
      allowPrivilegeEscalation: {type: bool, idle: WebAssembly pods have no processes}
      appArmorProfile: {type: AppArmorProfile, idle: WebAssembly pods have no processes, idle_unless: [{type: RuntimeDefault}]}
      capabilities: {type: Capabilities, doc: Capabilities to grant.}
      privileged: {type: bool, idle: WebAssembly pods have no processes}
      procMount: {type: string, idle: WebAssembly pods have no processes, idle_unless: [Default]}
      readOnlyRootFilesystem: {type: bool, idle: pods have only their volumes, idle_unless: [true]}
      runAsGroup: {type: int64, idle: WebAssembly pods have no processes}
      runAsNonRoot: {type: bool, idle: WebAssembly pods have no processes, idle_unless: [true]}
      runAsUser: {type: int64, idle: WebAssembly pods have no processes}
      seLinuxOptions: {type: SELinuxOptions, idle: WebAssembly pods have no processes}
      seccompProfile: {type: SeccompProfile, idle: WebAssembly pods have no processes, idle_unless: [{type: RuntimeDefault}]}
      windowsOptions: {type: WindowsSecurityContextOptions, idle: WebAssembly pods have no processes}
  VolumeDevice:
    doc: A raw block device in the container.
    fields:
      devicePath: {type: "string!", doc: Path of the device.}
      name: {type: "string!", doc: The volume.}
  VolumeMount:
    doc: Where a volume appears in the container.
    fields:
      bindMountOptions: {type: "[string]", idle: volumes are not mounted file systems}
      mountPath: {type: "string!", doc: Path in the container.}
      mountPropagation: {type: string, idle: volumes are not mounted file systems, idle_unless: [None]}
      name: {type: "string!", doc: The volume.}
      readOnly: {type: bool, doc: Whether it is read only.}
      recursiveReadOnly: {type: string, idle: volumes are not mounted file systems, idle_unless: [Disabled]}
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
      localhostProfile: {type: string, doc: No effect.}
      type: {type: "string!", doc: No effect.}
  SELinuxOptions:
    fields:
      level: {type: string, doc: No effect.}
      role: {type: string, doc: No effect.}
      type: {type: string, doc: No effect.}
      user: {type: string, doc: No effect.}
  SeccompProfile:
    fields:
      localhostProfile: {type: string, doc: No effect.}
      type: {type: "string!", doc: No effect.}
  Sysctl:
    fields:
      name: {type: "string!", doc: No effect.}
      value: {type: "string!", doc: No effect.}
  WindowsSecurityContextOptions:
    fields:
      gmsaCredentialSpec: {type: string, doc: No effect.}
      gmsaCredentialSpecName: {type: string, doc: No effect.}
      hostProcess: {type: bool, doc: No effect.}
      runAsUserName: {type: string, doc: No effect.}
  PreferredSchedulingTerm:
    doc: A preference with its weight.
    fields:
      preference: {type: "NodeSelectorTerm!", doc: What the node should have.}
      weight: {type: "int32!", doc: "Weight, 1 to 100."}
  NodeSelector:
    atomic: true
    doc: Terms of which one must match.
    fields:
      nodeSelectorTerms: {type: "[NodeSelectorTerm]!", doc: The terms.}
  WeightedPodAffinityTerm:
    doc: A preference with its weight.
    fields:
      podAffinityTerm: {type: "PodAffinityTerm!", doc: The term.}
      weight: {type: "int32!", doc: "Weight, 1 to 100."}
  PodAffinityTerm:
    doc: Selects pods and the topology in which to be near or away from them.
    fields:
      labelSelector: {type: LabelSelector, doc: Labels of the other pods.}
      matchLabelKeys: {type: "[string]", doc: Labels of the pod that the others share., idle: put the labels in labelSelector}
      mismatchLabelKeys: {type: "[string]", doc: Labels of the pod that the others do not share., idle: put the labels in labelSelector}
      namespaceSelector: {type: LabelSelector, doc: "Namespaces of the other pods, by labels.", partly: it selects every namespace}
      namespaces: {type: "[string]", doc: Namespaces of the other pods.}
      topologyKey: {type: "string!", doc: The node label whose values are the topology domains.}
  EnvVarSource:
    doc: "Where an environment variable's value comes from."
    fields:
      configMapKeyRef: {type: ConfigMapKeySelector, doc: A key of a ConfigMap.}
      fieldRef: {type: ObjectFieldSelector, doc: "A field of the pod, such as metadata.name or spec.nodeName."}
      fileKeyRef: {type: FileKeySelector, idle: "the container cannot start; use configMapKeyRef"}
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
      tcpSocket: {type: TCPSocketAction, idle: use httpGet or sleep}
  ExecAction:
    fields:
      command: {type: "[string]", doc: The command.}
  GRPCAction:
    fields:
      mode: {type: string, doc: Not used.}
      port: {type: "int32!", doc: The port.}
      service: {type: string, doc: Name of the service to check.}
  HTTPGetAction:
    fields:
      host: {type: string, doc: "For a hook on a simulator node, the Service to call, by name or clusterIP. Otherwise, the Host header of the request to the pod."}
      httpHeaders: {type: "[HTTPHeader]", doc: Custom headers.}
      path: {type: string, doc: "The path, / by default."}
      port: {type: "int-or-string!", doc: A port by number or name.}
      protocol: {type: string, idle: "the node calls the pod directly, without TLS", idle_unless: [HTTP1]}
      scheme: {type: string, doc: HTTP or HTTPS., idle: "the node calls the pod directly, without TLS", idle_unless: [HTTP]}
  TCPSocketAction:
    fields:
      host: {type: string, idle: "the node calls the pod directly, without TLS"}
      port: {type: "int-or-string!", doc: A port by number or name.}
  ContainerRestartRuleOnExitCodes:
    fields:
      operator: {type: "string!", doc: Not used.}
      values: {type: "[int32]", doc: Not used.}
  Capabilities:
    doc: "Capabilities to add or to drop. Kube32 supports DISPLAY, KEYBOARD, SPEAKER, SD and CHIP_TEMP; a pod with one of them cannot migrate."
    fields:
      add: {type: "[string]", doc: "Capabilities to grant: DISPLAY, KEYBOARD, SPEAKER, SD or CHIP_TEMP. Each prevents migration."}
      drop: {type: "[string]", idle: only add grants capabilities, idle_unless: [[ALL]]}
  NodeSelectorTerm:
    atomic: true
    doc: Requirements that must all match.
    fields:
      matchExpressions: {type: "[NodeSelectorRequirement]", doc: "Node label requirements."}
      matchFields: {type: "[NodeSelectorRequirement]", doc: "Requirements on metadata.name."}
  ConfigMapKeySelector:
    atomic: true
    fields:
      key: {type: "string!", doc: The key.}
      name: {type: string, doc: Name of the ConfigMap.}
      optional: {type: bool, doc: Whether it may be missing.}
  ObjectFieldSelector:
    atomic: true
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      fieldPath: {type: "string!", doc: "Path of the field, such as metadata.name."}
  FileKeySelector:
    atomic: true
    fields:
      key: {type: "string!", doc: Not supported.}
      optional: {type: bool, doc: Not supported.}
      path: {type: "string!", doc: Not supported.}
      volumeName: {type: "string!", doc: Not supported.}
  ResourceFieldSelector:
    atomic: true
    fields:
      containerName: {type: string, doc: The container.}
      divisor: {type: quantity, doc: "The value is divided by this, 1 by default."}
      resource: {type: "string!", doc: "The resource, such as limits.cpu."}
  SecretKeySelector:
    atomic: true
    fields:
      key: {type: "string!", doc: The key.}
      name: {type: string, doc: Name of the Secret.}
      optional: {type: bool, doc: Whether it may be missing.}
  SleepAction:
    fields:
      seconds: {type: "int64!", doc: Duration in seconds.}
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
