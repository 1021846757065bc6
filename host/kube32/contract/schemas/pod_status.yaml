# Pod status. See meta.yaml for the notation.
package: io.k8s.api.core.v1
types:
  PodStatus:
    doc: The pod's most recently observed status.
    fields:
      allocatedResources: {type: "{quantity}", doc: Not used.}
      conditions: {type: "[PodCondition]", merge: type, doc: "PodScheduled, Initialized, ContainersReady and Ready. Ready is False with reason Frozen while the pod is frozen."}
      containerStatuses: {type: "[ContainerStatus]", doc: State of the containers.}
      ephemeralContainerStatuses: {type: "[ContainerStatus]", doc: Not used.}
      extendedResourceClaimStatus: {type: PodExtendedResourceClaimStatus, doc: Not used.}
      hostIP: {type: string, doc: Address of the node.}
      hostIPs: {type: "[HostIP]", merge: ip, list: atomic, doc: Addresses of the node.}
      initContainerStatuses: {type: "[ContainerStatus]", doc: State of the init containers.}
      message: {type: string, doc: Human-readable explanation of the pod's state.}
      nodeAllocatableResourceClaimStatuses: {type: "[NodeAllocatableResourceClaimStatus]", doc: Not used.}
      nominatedNodeName: {type: string, doc: The node on which capacity is being freed for the pod.}
      observedGeneration: {type: int64, doc: The generation that this status describes.}
      phase: {type: string, enum: [Pending, Running, Succeeded, Failed, Unknown], doc: "Pending, Running, Succeeded, Failed or Unknown."}
      podIP: {type: string, doc: "Address of the pod, where it has one."}
      podIPs: {type: "[PodIP]", merge: ip, doc: Addresses of the pod.}
      qosClass: {type: string, doc: "Guaranteed, Burstable or BestEffort."}
      reason: {type: string, doc: Machine-readable reason for the pod's state.}
      resize: {type: string, doc: Not used.}
      resourceClaimStatuses: {type: "[PodResourceClaimStatus]", merge: name, retain: true, doc: Not used.}
      resources: {type: ResourceRequirements, doc: Not used.}
      startTime: {type: time, doc: When the kubelet accepted the pod.}
      volumeHealth: {type: "[PodVolumeHealth]", doc: Not used.}
  PodCondition:
    doc: A condition of the pod.
    fields:
      lastProbeTime: {type: time, doc: When the condition was last checked.}
      lastTransitionTime: {type: time, doc: When the status last changed.}
      message: {type: string, doc: Human-readable reason.}
      observedGeneration: {type: int64, doc: The generation that this condition describes.}
      reason: {type: string, doc: Machine-readable reason.}
      status: {type: "string!", doc: "True, False or Unknown."}
      type: {type: "string!", doc: Type of the condition.}
  ContainerStatus:
    doc: The container's most recently observed status.
    fields:
      allocatedResources: {type: "{quantity}", doc: Not used.}
      allocatedResourcesStatus: {type: "[ResourceStatus]", merge: name, doc: Not used.}
      containerID: {type: string, doc: ID of this run of the container.}
      image: {type: "string!", doc: The module as the spec names it.}
      imageID: {type: "string!", doc: Digest of the module.}
      lastState: {type: ContainerState, doc: The state of the previous run.}
      name: {type: "string!", doc: Name of the container.}
      ready: {type: "bool!", doc: True while the container can receive requests.}
      resources: {type: ResourceRequirements, doc: Not used.}
      restartCount: {type: "int32!", doc: How often the container has restarted on this node.}
      started: {type: bool, doc: True once it has started.}
      state: {type: ContainerState, doc: The container's current state.}
      stopSignal: {type: string, doc: Not used.}
      user: {type: ContainerUser, doc: Not used.}
      volumeMounts: {type: "[VolumeMountStatus]", merge: mountPath, doc: Not used.}
  PodExtendedResourceClaimStatus:
    fields:
      requestMappings: {type: "[ContainerExtendedResourceRequest]!", doc: Not used.}
      resourceClaimName: {type: "string!", doc: Not used.}
  HostIP:
    fields:
      ip: {type: "string!", doc: The address.}
  NodeAllocatableResourceClaimStatus:
    fields:
      containers: {type: "[string]", doc: Not used.}
      mapping: {type: "[NodeAllocatableMappedResources]", doc: Not used.}
      overhead: {type: "[NodeAllocatableOverheadResources]", doc: Not used.}
      resourceClaimName: {type: "string!", doc: Not used.}
  PodIP:
    fields:
      ip: {type: "string!", doc: The address.}
  PodResourceClaimStatus:
    fields:
      name: {type: "string!", doc: Not used.}
      resourceClaimName: {type: string, doc: Not used.}
  PodVolumeHealth:
    fields:
      healthConditions: {type: "[VolumeHealthCondition]", doc: Not used.}
      lastTransitionTime: {type: time, doc: When the status last changed.}
      name: {type: "string!", doc: Not used.}
  ResourceStatus:
    fields:
      name: {type: "string!", doc: Not used.}
      resources: {type: "[ResourceHealth]", doc: Not used.}
  ContainerState:
    doc: "One of running, terminated and waiting."
    fields:
      running: {type: ContainerStateRunning, doc: The container is running.}
      terminated: {type: ContainerStateTerminated, doc: The container has terminated.}
      waiting: {type: ContainerStateWaiting, doc: The container has not started.}
  ContainerUser:
    fields:
      linux: {type: LinuxContainerUser, doc: Not used.}
  VolumeMountStatus:
    fields:
      mountPath: {type: "string!", doc: Not used.}
      name: {type: "string!", doc: Not used.}
      readOnly: {type: bool, doc: Not used.}
      recursiveReadOnly: {type: string, doc: Not used.}
      volumeStatus: {type: VolumeStatus, doc: Not used.}
  ContainerExtendedResourceRequest:
    fields:
      containerName: {type: "string!", doc: Not used.}
      requestName: {type: "string!", doc: Not used.}
      resourceName: {type: "string!", doc: Not used.}
  NodeAllocatableMappedResources:
    fields:
      name: {type: "string!", doc: Not used.}
      quantity: {type: "quantity!", doc: Not used.}
  NodeAllocatableOverheadResources:
    fields:
      name: {type: "string!", doc: Not used.}
      perContainer: {type: quantity, doc: Not used.}
      perPod: {type: quantity, doc: Not used.}
  VolumeHealthCondition:
    fields:
      message: {type: string, doc: Human-readable reason.}
      reason: {type: "string!", doc: Machine-readable reason.}
      status: {type: "string!", doc: "True, False or Unknown."}
  ResourceHealth:
    fields:
      health: {type: string, doc: Not used.}
      message: {type: string, doc: Not used.}
      resourceID: {type: "string!", doc: Not used.}
  ContainerStateRunning:
    doc: The container is running.
    fields:
      startedAt: {type: time, doc: When it started.}
  ContainerStateTerminated:
    doc: The container has terminated.
    fields:
      containerID: {type: string, doc: ID of the run that terminated.}
      exitCode: {type: "int32!", doc: Exit code.}
      finishedAt: {type: time, doc: When it terminated.}
      message: {type: string, doc: "What happened, such as the trap."}
      reason: {type: string, doc: "Completed, Error, OOMKilled or RestoreError."}
      signal: {type: int32, doc: Not used.}
      startedAt: {type: time, doc: When it started.}
  ContainerStateWaiting:
    doc: The container has not started.
    fields:
      message: {type: string, doc: Why the container is waiting.}
      reason: {type: string, doc: "Such as ContainerCreating, ImagePullBackOff or CrashLoopBackOff."}
  LinuxContainerUser:
    fields:
      gid: {type: "int64!", doc: Not used.}
      supplementalGroups: {type: "[int64]", doc: Not used.}
      uid: {type: "int64!", doc: Not used.}
  VolumeStatus:
    fields:
      image: {type: ImageVolumeStatus, doc: Not used.}
  ImageVolumeStatus:
    fields:
      imageRef: {type: "string!", doc: Not used.}
