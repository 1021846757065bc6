# Every kind that the API serves. `key` is the prefix in the store: /registry/<key>/[<namespace>/]<name>.
# `persist` is how API writes reach the journal: durable (before the answer), controller (within
# journal_controller_flush_ms), never. `persist_status` is the class of writes to /status by controllers and nodes.
# A column's value is a JSON path ("." first) or the name of a printer function ("fn:"); a path that leads nowhere prints
# <none> for names and numbers, or nothing for strings. Priority 1 is shown with -o wide. `openapi` names the schema
# in schemas/. The default verbs are: create delete deletecollection get list patch update watch.
# `storage`: stored (the default); computed: made from other objects when read, can be watched, not stored; metrics: read
# from the nodes; review: a question, answered by a create and not stored.
# `form`: a second form of a kind that is stored under the same key; its object type in schemas/. api/kinds converts it.
# `profiles` lists the profiles that have a kind, a subresource or a feature, if not all do.
resources:
  - group: ""
    version: v1
    kind: Pod
    plural: pods
    short_names: [po]
    categories: [all]
    namespaced: true
    key: pods
    persist: durable
    persist_status: controller
    openapi: io.k8s.api.core.v1.Pod
    subresources:
      status:      {verbs: [get, patch, update]}
      log:         {verbs: [get]}
      binding:     {verbs: [create], kind: Binding}
      eviction:    {verbs: [create], kind: Eviction, group: policy, version: v1}
      replacement: {verbs: [create], persist: durable}
      proxy:       {verbs: [create, delete, get, patch, update], kind: PodProxyOptions}
      portforward: {verbs: [create, get], kind: PodPortForwardOptions, profiles: [laptop, sim]}
      exec:        {verbs: [create, get], kind: PodExecOptions}
      attach:      {verbs: [create, get], kind: PodAttachOptions}
    columns:
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: Ready, type: string, value: "fn:pod_ready"}
      - {name: Status, type: string, value: "fn:pod_status"}
      - {name: Restarts, type: integer, value: "fn:pod_restarts"}
      - {name: Age, type: string, value: "fn:age"}
      - {name: IP, type: string, priority: 1, value: "fn:pod_ip"}
      - {name: Node, type: string, priority: 1, value: "fn:pod_node"}
      - {name: Nominated Node, type: string, priority: 1, value: "fn:pod_nominated_node"}
      - {name: Readiness Gates, type: string, priority: 1, value: "fn:pod_readiness_gates"}

  - group: ""
    version: v1
    kind: Node
    plural: nodes
    short_names: ["no"]
    namespaced: false
    key: nodes
    persist: durable
    persist_status: heartbeat
    openapi: io.k8s.api.core.v1.Node
    subresources:
      status: {verbs: [get, patch, update]}
      proxy:  {verbs: [create, delete, get, patch, update], kind: NodeProxyOptions}
    columns:
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: Status, type: string, value: "fn:node_status"}
      - {name: Roles, type: string, value: "fn:node_roles"}
      - {name: Age, type: string, value: "fn:age"}
      - {name: Version, type: string, value: .status.nodeInfo.kubeletVersion}
      - {name: Internal-IP, type: string, priority: 1, value: "fn:node_internal_ip"}
      - {name: External-IP, type: string, priority: 1, value: "fn:node_external_ip"}
      - {name: OS-Image, type: string, priority: 1, value: "fn:node_os_image"}
      - {name: Kernel-Version, type: string, priority: 1, value: "fn:node_kernel_version"}
      - {name: Container-Runtime, type: string, priority: 1, value: "fn:node_container_runtime"}

  - group: ""
    version: v1
    kind: Namespace
    plural: namespaces
    short_names: [ns]
    namespaced: false
    key: namespaces
    persist: durable
    persist_status: durable
    openapi: io.k8s.api.core.v1.Namespace
    subresources:
      status:   {verbs: [get, patch, update]}
      finalize: {verbs: [update]}
    columns:
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: Status, type: string, value: .status.phase}
      - {name: Age, type: string, value: "fn:age"}

  - group: ""
    version: v1
    kind: Event
    plural: events
    short_names: [ev]
    namespaced: true
    key: events
    persist: never
    openapi: io.k8s.api.core.v1.Event
    columns:
      - {name: Last Seen, type: string, value: "fn:event_last_seen"}
      - {name: Type, type: string, value: .type}
      - {name: Reason, type: string, value: .reason}
      - {name: Object, type: string, value: "fn:event_object"}
      - {name: Subobject, type: string, priority: 1, value: .involvedObject.fieldPath}
      - {name: Source, type: string, priority: 1, value: "fn:event_source"}
      - {name: Message, type: string, value: "fn:event_message"}
      - {name: First Seen, type: string, priority: 1, value: "fn:event_first_seen"}
      - {name: Count, type: string, priority: 1, value: "fn:event_count"}
      - {name: Name, type: string, format: name, priority: 1, value: .metadata.name}

  - group: events.k8s.io
    version: v1
    kind: Event
    form: NewEvent
    plural: events
    short_names: [ev]
    namespaced: true
    key: events
    persist: never
    openapi: io.k8s.api.events.v1.Event
    columns:
      - {name: Last Seen, type: string, value: "fn:event_last_seen"}
      - {name: Type, type: string, value: .type}
      - {name: Reason, type: string, value: .reason}
      - {name: Object, type: string, value: "fn:event_object"}
      - {name: Subobject, type: string, priority: 1, value: .regarding.fieldPath}
      - {name: Source, type: string, priority: 1, value: "fn:event_source"}
      - {name: Message, type: string, value: "fn:event_message"}
      - {name: First Seen, type: string, priority: 1, value: "fn:event_first_seen"}
      - {name: Count, type: string, priority: 1, value: "fn:event_count"}
      - {name: Name, type: string, format: name, priority: 1, value: .metadata.name}

  - group: ""
    version: v1
    kind: ConfigMap
    plural: configmaps
    short_names: [cm]
    namespaced: true
    key: configmaps
    persist: durable
    openapi: io.k8s.api.core.v1.ConfigMap
    columns:
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: Data, type: string, value: "fn:configmap_data"}
      - {name: Age, type: string, value: "fn:age"}

  - group: ""
    version: v1
    kind: Secret
    plural: secrets
    namespaced: true
    key: secrets
    persist: durable
    openapi: io.k8s.api.core.v1.Secret
    columns:
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: Type, type: string, value: .type}
      - {name: Data, type: string, value: "fn:secret_data"}
      - {name: Age, type: string, value: "fn:age"}

  - group: coordination.k8s.io
    version: v1
    kind: Lease
    plural: leases
    namespaced: true
    key: leases
    persist: never
    openapi: io.k8s.api.coordination.v1.Lease
    columns:
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: Holder, type: string, value: .spec.holderIdentity}
      - {name: Age, type: string, value: "fn:age"}

  - group: kube32.io
    version: v1
    kind: Module
    plural: modules
    short_names: [mod]
    namespaced: false
    key: modules
    persist: durable
    persist_status: durable
    openapi: io.kube32.v1.Module
    subresources:
      status: {verbs: [get, patch, update]}
      data:   {verbs: [get, update]}
    columns:
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: Sha256, type: string, value: "fn:module_digest"}
      - {name: Size, type: string, value: "fn:module_size"}
      - {name: Age, type: string, value: "fn:age"}
      - {name: Kind, type: string, priority: 1, value: .status.podKind}
      - {name: Exports, type: string, priority: 1, value: "fn:module_exports"}

  - group: kube32.io
    version: v1
    kind: Checkpoint
    plural: checkpoints
    short_names: [ckpt]
    namespaced: true
    key: checkpoints
    persist: durable
    persist_status: controller   # phase and nodes are durable nevertheless (store/persist_policy.py)
    openapi: io.kube32.v1.Checkpoint
    subresources:
      status: {verbs: [get, patch, update]}
      data:   {verbs: [get, update]}
    columns:
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: Pod, type: string, value: .spec.podName}
      - {name: Action, type: string, value: .spec.action}
      - {name: Phase, type: string, value: "fn:checkpoint_phase"}
      - {name: Node, type: string, value: .status.nodeName}
      - {name: Size, type: string, value: "fn:status_size"}
      - {name: Age, type: string, value: "fn:age"}
      - {name: Target, type: string, priority: 1, value: .status.targetNode}
      - {name: New Pod, type: string, priority: 1, value: .status.newPodName}
      - {name: Message, type: string, priority: 1, value: "fn:checkpoint_message"}

  - group: kube32.io
    version: v1
    kind: Device
    plural: devices
    short_names: [dev]
    namespaced: true
    key: devices
    persist: durable
    persist_status: heartbeat  # a sensor with a loose contact must not wear the flash
    openapi: io.kube32.v1.Device
    subresources:
      status: {verbs: [get, patch, update]}
      readings: {verbs: [get], kind: PodProxyOptions}  # the driver's GET /, or with ?describe=true its GET /describe
    columns:
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: Driver, type: string, value: .spec.driver}
      - {name: Node, type: string, value: .status.nodeName}
      - {name: Address, type: string, value: "fn:device_address"}
      - {name: Phase, type: string, value: .status.phase}
      - {name: Health, type: string, value: .status.health}
      - {name: Age, type: string, value: "fn:age"}
      - {name: Pod, type: string, priority: 1, value: .status.podName}
      - {name: Message, type: string, priority: 1, value: .status.message}

  - group: ""
    version: v1
    kind: Service
    plural: services
    short_names: [svc]
    categories: [all]
    namespaced: true
    key: services
    persist: durable
    persist_status: controller
    openapi: io.k8s.api.core.v1.Service
    subresources:
      status: {verbs: [get, patch, update]}
      proxy:  {verbs: [create, delete, get, patch, update], kind: ServiceProxyOptions}
    columns:
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: Type, type: string, value: .spec.type}
      - {name: Cluster-IP, type: string, value: "fn:service_cluster_ip"}
      - {name: External-IP, type: string, value: "fn:service_external_ip"}
      - {name: Port(s), type: string, value: "fn:service_ports"}
      - {name: Age, type: string, value: "fn:age"}
      - {name: Selector, type: string, priority: 1, value: "fn:service_selector"}

  - group: ""
    version: v1
    kind: Endpoints
    plural: endpoints
    short_names: [ep]
    namespaced: true
    key: endpoints
    storage: computed
    persist: never
    verbs: [get, list, watch]
    openapi: io.k8s.api.core.v1.Endpoints
    columns:
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: Endpoints, type: string, value: "fn:endpoints"}
      - {name: Age, type: string, value: "fn:age"}

  - group: ""
    version: v1
    kind: ServiceAccount
    plural: serviceaccounts
    short_names: [sa]
    namespaced: true
    key: serviceaccounts
    persist: durable
    openapi: io.k8s.api.core.v1.ServiceAccount
    subresources:
      token: {verbs: [create], kind: TokenRequest, group: authentication.k8s.io, version: v1, profiles: [laptop, sim]}
    columns:
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: Secrets, type: string, value: "fn:serviceaccount_secrets"}
      - {name: Age, type: string, value: "fn:age"}

  - group: ""
    version: v1
    kind: PersistentVolumeClaim
    plural: persistentvolumeclaims
    short_names: [pvc]
    namespaced: true
    key: persistentvolumeclaims
    persist: durable
    persist_status: controller
    openapi: io.k8s.api.core.v1.PersistentVolumeClaim
    subresources:
      status: {verbs: [get, patch, update]}
    columns:
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: Status, type: string, value: "fn:pvc_status"}
      - {name: Volume, type: string, value: .spec.volumeName}
      - {name: Capacity, type: string, value: "fn:pvc_capacity"}
      - {name: Access Modes, type: string, value: "fn:pvc_access_modes"}
      - {name: StorageClass, type: string, value: .spec.storageClassName}
      - {name: Age, type: string, value: "fn:age"}
      - {name: VolumeMode, type: string, priority: 1, value: "fn:pvc_volume_mode"}

  - group: apps
    version: v1
    kind: Deployment
    plural: deployments
    short_names: [deploy]
    categories: [all]
    namespaced: true
    key: deployments
    persist: durable
    persist_status: controller
    openapi: io.k8s.api.apps.v1.Deployment
    subresources:
      status: {verbs: [get, patch, update]}
      scale:  {verbs: [get, patch, update], kind: Scale, group: autoscaling, version: v1}
    columns:
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: Ready, type: string, value: "fn:deployment_ready"}
      - {name: Up-to-date, type: string, value: "fn:deployment_updated"}
      - {name: Available, type: string, value: "fn:deployment_available"}
      - {name: Age, type: string, value: "fn:age"}
      - {name: Containers, type: string, priority: 1, value: "fn:template_containers"}
      - {name: Images, type: string, priority: 1, value: "fn:template_images"}
      - {name: Selector, type: string, priority: 1, value: "fn:label_selector"}

  - group: apps
    version: v1
    kind: DaemonSet
    plural: daemonsets
    short_names: [ds]
    categories: [all]
    namespaced: true
    key: daemonsets
    persist: durable
    persist_status: controller
    openapi: io.k8s.api.apps.v1.DaemonSet
    subresources:
      status: {verbs: [get, patch, update]}
    columns:
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: Desired, type: integer, value: "fn:daemonset_desired"}
      - {name: Current, type: integer, value: "fn:daemonset_current"}
      - {name: Ready, type: integer, value: "fn:daemonset_ready"}
      - {name: Up-to-date, type: integer, value: "fn:daemonset_updated"}
      - {name: Available, type: integer, value: "fn:daemonset_available"}
      - {name: Node Selector, type: string, value: "fn:template_node_selector"}
      - {name: Age, type: string, value: "fn:age"}
      - {name: Containers, type: string, priority: 1, value: "fn:template_containers"}
      - {name: Images, type: string, priority: 1, value: "fn:template_images"}
      - {name: Selector, type: string, priority: 1, value: "fn:label_selector"}

  - group: ""
    version: v1
    kind: ReplicationController
    plural: replicationcontrollers
    short_names: [rc]
    categories: [all]
    namespaced: true
    key: replicationcontrollers
    storage: computed
    persist: never
    verbs: [get, list, watch]
    openapi: io.k8s.api.core.v1.ReplicationController
    columns:
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: Desired, type: integer, value: .spec.replicas}
      - {name: Current, type: integer, value: .status.replicas}
      - {name: Ready, type: integer, value: .status.readyReplicas}
      - {name: Age, type: string, value: "fn:age"}

  - group: apps
    version: v1
    kind: ReplicaSet
    plural: replicasets
    short_names: [rs]
    categories: [all]
    namespaced: true
    key: replicasets
    storage: computed
    persist: never
    verbs: [get, list, watch]
    openapi: io.k8s.api.apps.v1.ReplicaSet
    columns:
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: Desired, type: integer, value: "fn:replicaset_desired"}
      - {name: Current, type: integer, value: "fn:replicaset_current"}
      - {name: Ready, type: integer, value: "fn:replicaset_ready"}
      - {name: Age, type: string, value: "fn:age"}
      - {name: Containers, type: string, priority: 1, value: "fn:template_containers"}
      - {name: Images, type: string, priority: 1, value: "fn:template_images"}
      - {name: Selector, type: string, priority: 1, value: "fn:label_selector"}

  - group: batch
    version: v1
    kind: Job
    plural: jobs
    categories: [all]
    namespaced: true
    key: jobs
    persist: durable
    persist_status: durable   # the counts: a pod is let go by its finalizer once it is in them
    openapi: io.k8s.api.batch.v1.Job
    subresources:
      status: {verbs: [get, patch, update]}
    columns:
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: Status, type: string, value: "fn:job_status"}
      - {name: Completions, type: string, value: "fn:job_completions"}
      - {name: Duration, type: string, value: "fn:job_duration"}
      - {name: Age, type: string, value: "fn:age"}
      - {name: Containers, type: string, priority: 1, value: "fn:template_containers"}
      - {name: Images, type: string, priority: 1, value: "fn:template_images"}
      - {name: Selector, type: string, priority: 1, value: "fn:label_selector"}

  - group: networking.k8s.io
    version: v1
    kind: Ingress
    plural: ingresses
    short_names: [ing]
    namespaced: true
    key: ingresses
    persist: durable
    persist_status: controller
    openapi: io.k8s.api.networking.v1.Ingress
    subresources:
      status: {verbs: [get, patch, update]}
    columns:
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: Class, type: string, value: "fn:ingress_class"}
      - {name: Hosts, type: string, value: "fn:ingress_hosts"}
      - {name: Address, type: string, value: "fn:ingress_address"}
      - {name: Ports, type: string, value: "fn:ingress_ports"}
      - {name: Age, type: string, value: "fn:age"}

  - group: networking.k8s.io
    version: v1
    kind: IngressClass
    plural: ingressclasses
    namespaced: false
    key: ingressclasses
    persist: durable
    openapi: io.k8s.api.networking.v1.IngressClass
    columns:
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: Controller, type: string, value: .spec.controller}
      - {name: Parameters, type: string, value: "fn:ingressclass_parameters"}
      - {name: Age, type: string, value: "fn:age"}

  - group: networking.k8s.io
    version: v1
    kind: NetworkPolicy
    plural: networkpolicies
    short_names: [netpol]
    namespaced: true
    key: networkpolicies
    persist: durable
    openapi: io.k8s.api.networking.v1.NetworkPolicy
    columns:
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: Pod-Selector, type: string, value: "fn:pod_selector"}
      - {name: Age, type: string, value: "fn:age"}

  - group: policy
    version: v1
    kind: PodDisruptionBudget
    plural: poddisruptionbudgets
    short_names: [pdb]
    namespaced: true
    key: poddisruptionbudgets
    persist: durable
    persist_status: controller
    openapi: io.k8s.api.policy.v1.PodDisruptionBudget
    subresources:
      status: {verbs: [get, patch, update]}
    columns:
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: Min Available, type: string, value: "fn:budget_min_available"}
      - {name: Max Unavailable, type: string, value: "fn:budget_max_unavailable"}
      - {name: Allowed Disruptions, type: integer, value: "fn:budget_allowed"}
      - {name: Age, type: string, value: "fn:age"}

  - group: storage.k8s.io
    version: v1
    kind: StorageClass
    plural: storageclasses
    short_names: [sc]
    namespaced: false
    key: storageclasses
    persist: durable
    openapi: io.k8s.api.storage.v1.StorageClass
    profiles: [laptop, sim]
    columns:
      - {name: Name, type: string, format: name, value: "fn:storageclass_name"}
      - {name: Provisioner, type: string, value: .provisioner}
      - {name: ReclaimPolicy, type: string, value: .reclaimPolicy}
      - {name: VolumeBindingMode, type: string, value: .volumeBindingMode}
      - {name: AllowVolumeExpansion, type: string, value: "fn:storageclass_expansion"}
      - {name: Age, type: string, value: "fn:age"}

  - group: discovery.k8s.io
    version: v1
    kind: EndpointSlice
    plural: endpointslices
    namespaced: true
    key: endpointslices
    storage: computed
    persist: never
    verbs: [get, list, watch]
    openapi: io.k8s.api.discovery.v1.EndpointSlice
    columns:
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: AddressType, type: string, value: .addressType}
      - {name: Ports, type: string, value: "fn:endpointslice_ports"}
      - {name: Endpoints, type: string, value: "fn:endpointslice_endpoints"}
      - {name: Age, type: string, value: "fn:age"}

  - group: rbac.authorization.k8s.io
    version: v1
    kind: Role
    plural: roles
    namespaced: true
    key: roles
    persist: durable
    profiles: [laptop, sim]
    openapi: io.k8s.api.rbac.v1.Role
    columns:
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: Created At, type: date, value: .metadata.creationTimestamp}

  - group: rbac.authorization.k8s.io
    version: v1
    kind: ClusterRole
    plural: clusterroles
    namespaced: false
    key: clusterroles
    persist: durable
    profiles: [laptop, sim]
    openapi: io.k8s.api.rbac.v1.ClusterRole
    columns:
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: Created At, type: date, value: .metadata.creationTimestamp}

  - group: rbac.authorization.k8s.io
    version: v1
    kind: RoleBinding
    plural: rolebindings
    namespaced: true
    key: rolebindings
    persist: durable
    profiles: [laptop, sim]
    openapi: io.k8s.api.rbac.v1.RoleBinding
    columns: &binding_columns
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: Role, type: string, value: "fn:binding_role"}
      - {name: Age, type: string, value: "fn:age"}
      - {name: Users, type: string, priority: 1, value: "fn:binding_users"}
      - {name: Groups, type: string, priority: 1, value: "fn:binding_groups"}
      - {name: ServiceAccounts, type: string, priority: 1, value: "fn:binding_serviceaccounts"}

  - group: rbac.authorization.k8s.io
    version: v1
    kind: ClusterRoleBinding
    plural: clusterrolebindings
    namespaced: false
    key: clusterrolebindings
    persist: durable
    profiles: [laptop, sim]
    openapi: io.k8s.api.rbac.v1.ClusterRoleBinding
    columns: *binding_columns

  - group: apiextensions.k8s.io
    version: v1
    kind: CustomResourceDefinition
    plural: customresourcedefinitions
    short_names: [crd, crds]
    categories: [api-extensions]
    namespaced: false
    key: customresourcedefinitions
    persist: durable
    persist_status: durable
    profiles: [laptop, sim]
    openapi: io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.CustomResourceDefinition
    subresources:
      status: {verbs: [get, patch, update]}
    columns:
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: Created At, type: date, value: .metadata.creationTimestamp}

  - group: authorization.k8s.io
    version: v1
    kind: SelfSubjectAccessReview
    plural: selfsubjectaccessreviews
    namespaced: false
    key: ""
    storage: review
    persist: never
    verbs: [create]
    openapi: io.k8s.api.authorization.v1.SelfSubjectAccessReview
    columns: []

  - group: authorization.k8s.io
    version: v1
    kind: SelfSubjectRulesReview
    plural: selfsubjectrulesreviews
    namespaced: false
    key: ""
    storage: review
    persist: never
    verbs: [create]
    openapi: io.k8s.api.authorization.v1.SelfSubjectRulesReview
    columns: []

  - group: authorization.k8s.io
    version: v1
    kind: SubjectAccessReview
    plural: subjectaccessreviews
    namespaced: false
    key: ""
    storage: review
    persist: never
    verbs: [create]
    openapi: io.k8s.api.authorization.v1.SubjectAccessReview
    columns: []

  - group: authorization.k8s.io
    version: v1
    kind: LocalSubjectAccessReview
    plural: localsubjectaccessreviews
    namespaced: true
    key: ""
    storage: review
    persist: never
    verbs: [create]
    openapi: io.k8s.api.authorization.v1.LocalSubjectAccessReview
    columns: []

  - group: authentication.k8s.io
    version: v1
    kind: SelfSubjectReview
    plural: selfsubjectreviews
    namespaced: false
    key: ""
    storage: review
    persist: never
    verbs: [create]
    openapi: io.k8s.api.authentication.v1.SelfSubjectReview
    columns: []

  - group: authentication.k8s.io
    version: v1
    kind: TokenReview
    plural: tokenreviews
    namespaced: false
    key: ""
    storage: review
    persist: never
    verbs: [create]
    openapi: io.k8s.api.authentication.v1.TokenReview
    columns: []

  - group: metrics.k8s.io
    version: v1beta1
    kind: NodeMetrics
    plural: nodes
    namespaced: false
    key: ""
    storage: metrics
    persist: never
    verbs: [get, list]
    openapi: io.k8s.metrics.pkg.apis.metrics.v1beta1.NodeMetrics
    columns: &metrics_columns
      - {name: Name, type: string, format: name, value: .metadata.name}
      - {name: cpu, type: string, value: "fn:metrics_cpu"}
      - {name: memory, type: string, value: "fn:metrics_memory"}
      - {name: window, type: string, value: .window}

  - group: metrics.k8s.io
    version: v1beta1
    kind: PodMetrics
    plural: pods
    namespaced: true
    key: ""
    storage: metrics
    persist: never
    verbs: [get, list]
    openapi: io.k8s.metrics.pkg.apis.metrics.v1beta1.PodMetrics
    columns: *metrics_columns

# Features that not every profile has.
features:
  server_side_apply: {profiles: [laptop, sim, board-psram, board], note: "PATCH with application/apply-patch+yaml, managedFields"}
  update_managers:   {profiles: [laptop, sim], note: "managedFields also for writes other than applies"}
  port_forward:      {profiles: [laptop, sim], note: "pods/portforward by WebSocket and SPDY"}
  compression:       {profiles: [laptop, sim], note: "gzip of large answers"}
  metrics:           {profiles: [laptop, sim], note: "/metrics of the API server, for Prometheus"}

# Paths that do not belong to a stored kind.
virtual:
  join:   {path: /apis/kube32.io/v1/join, verbs: [create], note: "a worker's certificate request"}
  egress: {path: /apis/kube32.io/v1/egress, verbs: [create], note: "for nodes: a pod's call to a host outside the cluster, or what NetworkPolicy allows it"}
  topics: {path: "/apis/kube32.io/v1/namespaces/{namespace}/topics/{topic}", verbs: [create], note: "an event for the subscribed pods; ?pod=NAME for one pod. A node adds ?publisher=UID to an mqtt. topic, and announces its viewers with ?viewers=1"}
  users: {path: "/apis/kube32.io/v1/users[/{user}]", verbs: [create, delete, get, list], note: "users' certificates and tokens: a certificate request or nothing (then a token) in, the credential out"}
  nodecredentials: {path: "/apis/kube32.io/v1/nodecredentials/{node}", verbs: [delete], note: "revokes a node's certificate and token, and the invitation that it joined with"}
  backup: {path: /apis/kube32.io/v1/backup, verbs: [create], note: "for administrators: streams all objects, credentials and modules"}
  mqtt: {path: /apis/kube32.io/v1/mqtt, verbs: [list], note: "the state of the connection to the MQTT broker"}
  bindings: {path: "/api/v1/namespaces/{namespace}/bindings", verbs: [create], note: "Kubernetes' older form of pods/binding"}

# Fields that fieldSelector takes, besides metadata.name and (of namespaced kinds) metadata.namespace.
field_selectors:
  Pod: [spec.nodeName, spec.restartPolicy, spec.schedulerName, spec.serviceAccountName, spec.hostNetwork,
        status.phase, status.podIP, status.nominatedNodeName]
  Node: [spec.unschedulable]
  Namespace: [status.phase]
  Event: [involvedObject.kind, involvedObject.namespace, involvedObject.name, involvedObject.uid,
          involvedObject.apiVersion, involvedObject.resourceVersion, involvedObject.fieldPath, reason,
          reportingComponent, source, type]
  NewEvent: [regarding.kind, regarding.namespace, regarding.name, regarding.uid, regarding.apiVersion,
             regarding.resourceVersion, regarding.fieldPath, reason, reportingController, type]
  Secret: [type]
  Service: [spec.clusterIP, spec.type]
  Checkpoint: [spec.podName, spec.action, status.phase]
  Job: [status.successful]
  ReplicaSet: [status.replicas]

# Annotations, labels, finalizers, users and other names: NAMES.ann_topics in Python. After a change here run `make format`: it tells
# editors and mypy (names.pyi).
names:
  nodes_prefix: /registry/nodes/                 # of their keys in the store
  checkpoints_prefix: /registry/checkpoints/
  # The `reason` in the console's STATUS. Waiting does not change the last three.
  console_ready: ready
  console_restarting: restarting
  console_waiting: waiting
  console_wrong_cluster: wrong-cluster
  console_wrong_role: wrong-role
  console_unreadable: storage-unreadable
  image_prefix: "wasm://"
  image_inline: "wasm://inline/"                 # the module that came with the object, in ann_wasm_base64
  image_driver: "wasm://embedded/driver-"        # a built-in driver, followed by its name
  image_stored: "wasm://sd/"                     # a file of the node's storage, else a Module
  image_oci: "oci://"                            # an artifact in a registry, which the control plane pulls and pins
  module_oci: oci-artifact                       # stands for its Module in requests by digest
  ann_pull_error: kube32.io/pull-error           # why that pull failed
  image_places: [embedded, sd, inline]           # wasm://PLACE/NAME:TAG is the Module NAME too
  ann_wasm_base64: kube32.io/wasm-base64         # the API server keeps the module and leaves "sha256:<digest>" here
  ann_wasm_sha256: kube32.io/wasm-sha256
  container_sha256_prefix: sha256.kube32.io/   # and a container's name: its digest, where its image is not the first container's
  ann_topics: kube32.io/event-topics
  ann_mqtt_publish: kube32.io/mqtt-publish       # topic filters that a pod is granted; of a Namespace, the most that its pods get
  ann_mqtt_subscribe: kube32.io/mqtt-subscribe
  ann_former_uids: kube32.io/former-uids         # of a pod that moved, the latest first: objects that it owns may still name them
  ann_pinned_to: kube32.io/pinned-to             # of a Deployment's pod or a rules pod: the node on which it starts
  ann_away: kube32.io/away                       # why such a pod last left that node: "displaced" or "moved"
  # Of a pod: the node whose newer saved state it started without. Of a Deployment or Device: NODE=DIGEST, separated by
  # commas, for each node that was down when deploy moved it away. The digest is of the value that it got instead.
  # A user may name one NODE without a digest. The workload's pods do not wait for the state on these nodes.
  ann_newer_state_on: kube32.io/newer-state-on
  saved_state_prefix: kube32.io/state/           # in a Node's volumesInUse, before NAMESPACE/PLURAL/NAME/GENERATION
  ann_blobs: kube32.io/blobs                     # names of the node's blobs that a pod may open
  ann_python_code: kube32.io/python-code         # the compiled program of a Python pod
  program_upload_prefix: AGFzbQEAAAAADg1rdWJlMzIucHl0aG9u  # of a Python program that the API server is to store
  program_reference_prefix: "python-sha256:"     # with a digest, what the API server leaves in its place
  program_module: python-program                 # the Module name under which nodes download it
  need_directories: directories # for k32_need: the node has k32_fs_stat and the functions after it
  constants_section: kube32.constants            # the custom section that marks a constant segment
  constants_runtime_prefix: python-v2-           # of the Module name of a Python runtime that has one
  ann_connect: kube32.io/connect                 # a pod's destinations: HOST:PORT[/udp], separated by commas
  ann_http_socket: kube32.io/http-socket         # the port at which a pod accepts its HTTP requests as connections
  resource_sockets: kube32.io/sockets            # network sockets that a container has open at once, with its host ports
  resource_tls_sessions: kube32.io/tls-sessions
  ann_min_release: kube32.io/min-release         # of a pod: the oldest release that has its modules' imports, as MAJOR.MINOR
  ann_python_repl: kube32.io/python-repl         # the input that kube32-cli repl last gave it
  ann_tick_interval: kube32.io/tick-interval
  ann_execution_budget: kube32.io/execution-budget
  ann_wasm_stack: kube32.io/wasm-stack
  ann_request_bytes: kube32.io/request-bytes
  ann_migration: kube32.io/migration
  ann_placement: kube32.io/placement
  ann_checkpoint_interval: kube32.io/checkpoint-interval
  ann_restore_from: kube32.io/restore-from
  ann_empty_dir: kube32.io/empty-dir             # Discard: a pod moves without files of its emptyDir volumes that do not fit into a snapshot
  ann_keep: kube32.io/keep                       # "true": retention leaves the Checkpoint alone, and its data stay
  ann_interp_mops: kube32.io/interp-mops
  ann_memory_floor: kube32.io/memory-floor       # of a Node whose pod budget shrinks: the least budget, in bytes; of a simulated board: the real one's
  ann_cluster_pods: kube32.io/cluster-pods       # of the Node of a firmware control plane: the cluster's pod limit
  # Of a Node whose firmware can be updated over the network.
  ann_firmware_kind: kube32.io/firmware-kind     # what images fit: esp32s3, native
  ann_firmware_board: kube32.io/firmware-board   # the board file that the running image was built from
  ann_firmware_slot: kube32.io/firmware-slot     # where the image lies that runs
  ann_firmware_sha256: kube32.io/firmware-sha256 # of that image
  ann_firmware_failed: kube32.io/firmware-failed # SHA-256.NUMBER: the last image that was given up for the one before, and which trial that was
  condition_firmware: FirmwareUpdate             # True while an image is on trial
  ann_left: kube32.io/left                       # of a Node whose worker was stopped: no pod comes back to it
  ann_left_cordoned: kube32.io/left-cordoned     # of such a Node that somebody had cordoned before: it stays so
  ann_may_wait: kube32.io/may-wait               # "true", of the move that an eviction has made: budgets allow that its pod waits for a node
  ann_drained: kube32.io/drained                 # "true", of the move that an eviction has made: the pod's node was cordoned
  ann_capabilities: kube32.io/capabilities
  ann_hardware: kube32.io/hardware               # of a Node: its pins and buses, as JSON
  ann_i2c_device: kube32.io/i2c-device           # of a pod; hardware.yaml has the fields of these
  ann_i2c_bus_0: kube32.io/i2c-bus-0
  ann_i2c_bus_1: kube32.io/i2c-bus-1
  ann_uart_1: kube32.io/uart-1
  ann_uart_2: kube32.io/uart-2
  ann_rmt_tx: kube32.io/rmt-tx
  ann_hold_outputs: kube32.io/hold-outputs       # "true": a pod's pins keep their levels and PWM when a container ends
  ann_storage: kube32.io/storage
  ann_flash_storage: kube32.io/flash-storage     # of a Node whose storage is in flash: its capacity in bytes, or flash_storage_foreign
  flash_storage_foreign: foreign                 # the partition holds other data, so it is not used
  label_device: kube32.io/device                 # of a Device's pod and Service
  label_driver: kube32.io/driver
  label_built_in: kube32.io/built-in             # of a driver's Module: the first digits of the digest that the control plane installed
  label_component: app.kubernetes.io/component
  component_page: project-page                   # its value on the objects of a project's page
  component_rules: rules-engine                  # and on a pod that runs rules
  label_project: kube32.io/project               # of the objects that kube32-cli deploy has made for a project
  label_defaults: kube32.io/defaults             # it has no effect, and deploy refuses most of its values
  label_rules: kube32.io/rules                   # the name of the rules, on each of their objects
  ann_timezone: kube32.io/timezone               # of a project's Devices and workload: its time zone
  ann_rules_program: kube32.io/rules-program     # of a rules pod: the compiled rules, in base64
  ann_rules_spec: kube32.io/rules-spec           # a hash of what cannot change in a running rules pod
  rules_spec_key: spec                           # the ConfigMap that has this hash under this key owns the pod
  rules_guards_key: guards                       # of that ConfigMap: the outputs that its rules can block, and its interlocks
  ann_guards: kube32.io/guards                   # of a driver pod: those of them that concern its Device
  variable_idle: K32_IDLE_TICKS                  # k32_env_get finds it unless KUBE32_EVERY_TICK has turned skipping off
  variable_http_open: K32_HTTP_OPEN              # stored modules read it before k32_http_open; it is not listed in the environment
  variable_guards: DEVICE_GUARDS                 # always has the present value of that annotation
  variable_identity: CONFIG_KUBE32_ID            # if a new pod has it without a value, it gets its workload's identity
  finalizer_rules: kube32.io/rules-restart       # keeps a deleted rules pod until it is replaced
  limit_prefix: "[LIMIT] "  # of a log line in which a node reports an exceeded limit
  handler_failed_prefix: "[python] a handler failed: "  # of a log line that becomes an Event
  device_topic_prefix: device.                   # and its name: the topic of a Device's readings
  label_trigger: kube32.io/trigger
  label_control_plane: node-role.kubernetes.io/control-plane
  label_worker: node-role.kubernetes.io/worker
  label_board: kube32.io/board                   # of a Node that is a board: which one
  finalizer_checkpoint: kube32.io/checkpoint-in-progress
  condition_native_code: kube32.io/NativeCode    # of a pod, only on a chip that compiles its modules
  finalizer_job: batch.kubernetes.io/job-tracking      # of a Job's pod that is not in the counts yet
  job_name: batch.kubernetes.io/job-name               # labels of its pods; the older names are without the prefix
  job_uid: batch.kubernetes.io/controller-uid
  job_index: batch.kubernetes.io/job-completion-index  # label and annotation
  job_index_failures: batch.kubernetes.io/job-index-failure-count
  job_index_variable: JOB_COMPLETION_INDEX
  finalizer_namespace: kubernetes
  finalizer_foreground: foregroundDeletion
  finalizer_orphan: orphan
  finalizer_pvc: kubernetes.io/pvc-protection
  storage_class: kube32-node                     # the default StorageClass: PersistentVolumeClaims are a node's own storage
  storage_provisioner: kube32.io/node
  ann_default_class: storageclass.kubernetes.io/is-default-class
  ann_deployed_with: kube32.io/deployed-with     # JSON: the options of kube32-cli deploy, which the next one need not repeat
  ann_shared_with: kube32.io/shared-with         # the projects that list an object, besides the one in its label
  ann_default_name: kube32.io/default-name       # of a Deployment whose name the user has not chosen
  ann_secret_revision: kube32.io/secret-revision # of a Secret from secrets.yaml, and of the templates that read it
  # REPLICAS,NODE[,DESTINATION] of a Deployment that deploy stops or moves. The first two are empty until it is stopped.
  ann_stopped_for_deploy: kube32.io/stopped-for-deploy
  ann_uses_devices: kube32.io/uses-devices       # of a workload: the Devices that its Python code names
  ann_made_for: kube32.io/made-for               # of a claim that nobody had created: the pod that named it
  ann_selected_node: volume.kubernetes.io/selected-node
  ann_without_files_on: kube32.io/without-files-on  # of a PVC: another node on which pods may start without its files
  configmap_ca: kube-root-ca.crt
  service_account: default
  resource_hardware_prefix: hardware.kube32.io/
  resource_hardware_ipc: hardware.kube32.io/ipc
  resources_everywhere: [hardware.kube32.io/ipc, hardware.kube32.io/chip-temp]   # each node offers them to all its pods
  resource_esp32_prefix: esp32.io/
  resource_psram: esp32.io/psram                 # memory that raises a pod's limit; each node offers as much as it has for pods
  device_prefixes: [hardware.kube32.io/, esp32.io/, esp.io/]
  resource_i2c: kube32.io/i2c-device
  resource_sd: hardware.kube32.io/sd             # each node with storage offers it to all its pods
  volume_sd: kube32.io/sd                        # a volume's source {claim: NAME}: another way to name a claim
  volume_driver_sd: kube32.io/sd
  grant_capabilities: [DISPLAY, KEYBOARD, SPEAKER, SD, CHIP_TEMP]
  # Annotations that are accepted and do nothing yet, and what to do instead; after "=" only that value does nothing.
  idle_annotations:
    kube32.io/wasm-stack: "each module has as much stack as its node gives to one"
    kube32.io/core: "the node chooses the core"
    kube32.io/prefer-nodes: "use a preferred nodeAffinity"
    kube32.io/event-stream: "only an Ingress or a Service has streams"
    kube32.io/cluster-telemetry: "ask the API server, as kubectl top does"
    kube32.io/stats-topic: "requests are not counted"
    kube32.io/placement=hardware: "pods do not follow their hardware, so this one needs a node with all its devices"
    kube32.io/rmt-rx: "receive pulses with the resource esp32.io/edges"
  visit_cookie: kube32_visit=1                   # a browser sends it only with the requests that no other site has caused
  local_domains: [.local, .localhost, .localdomain, .internal, .home.arpa, .home, .lan]   # no public DNS server can serve these
  migration_policies: [OnDrain, Never, Auto]
  placements: [fastest, hardware]
  empty_dir_policies: [Discard]
  agent_probe: kube-probe/1.36
  header_frozen: X-Kube32-Frozen
  header_set_cookie: X-Kube32-Set-Cookie   # a pod's Set-Cookie headers on their way to a node: percent-encoded, with commas between them
  header_not_here: X-Kube32-Not-Here
  header_not_delivered: X-Kube32-Not-Delivered   # an answer of a proxy: no pod saw anything of the request
  header_generation: X-Kube32-Generation         # keeps an abandoned request from running after a later one: kubelet.yaml
  header_device: X-Kube32-Device                 # of a pod's call: its host is the name of a Device
  device_route_prefix: device/                   # in a route table, before the name of a Device; no Service's name has a slash
  service_cidr: 10.96.0.0/16                     # clusterIPs: names that nothing routes; the first is default/kubernetes
  pod_cidr: 10.128.0.0/9                         # pods' addresses: numbers that nothing routes either
  egress_protected: "0.0.0.0/8 127.0.0.0/8 169.254.0.0/16 224.0.0.0/3"  # pods call these only if they are allowed explicitly
  path_egress: /apis/kube32.io/v1/egress
  header_egress_cause: X-Kube32-Egress-Cause     # of an error, for the pod's log
  header_egress_result: X-Kube32-Egress-Result   # the outside host's status, or an error of the pod ABI
  header_omitted: X-Kube32-Omitted-Headers       # in the response of a pod's call: how many did not fit
  service_domains: [".svc", ".svc.cluster.local"]
  ingress_class: kube32                          # the default IngressClass and its controller
  ingress_controller: kube32.io/ingress
  ann_allowed_origins: kube32.io/allowed-origins # of a Service: the only sites whose pages may call it, as self,ORIGIN,... or *
  ann_allowed_hosts: kube32.io/allowed-hosts     # of a Service: the public host names under which browsers reach it, as HOST,... or *
  ann_event_stream: kube32.io/event-stream       # of an Ingress or a Service: PATH=TOPIC,TOPIC;PATH=...
  presence_topic: kube32.presence                # of a stream: the number of viewers
  telemetry_topic: kube32.cluster                # upstream's telemetry, which nothing publishes here
  viewers_pod: "-"                               # in place of a pod's name: an event for the node's viewers alone
  ann_ingress: kube32.io/ingress                 # of a Node: HOST:PORT of its Ingress listener
  header_signature: X-Kube32-Signature           # of an image, to a node without TLS: kubelet.yaml, "join"
  alpn_small_records: kube32-small-records       # HTTP/1.1; a kubelet selects it to get records of tls_record_bytes
  header_prefix: X-Kube32-
  header_pod: X-Kube32-Pod                       # on the pod port: NAMESPACE/NAME of the pod that is meant
  header_chain: X-Kube32-Call-Chain              # the pods that a request came through, NAMESPACE/NAME with commas
  taint_unschedulable: node.kubernetes.io/unschedulable
  taint_not_ready: node.kubernetes.io/not-ready
  taint_unreachable: node.kubernetes.io/unreachable
  taint_memory_pressure: node.kubernetes.io/memory-pressure
  taint_network_unavailable: node.kubernetes.io/network-unavailable
  daemon_tolerations:                  # every DaemonSet's pods have them: taint and effect
    node.kubernetes.io/not-ready: NoExecute
    node.kubernetes.io/unreachable: NoExecute
    node.kubernetes.io/disk-pressure: NoSchedule
    node.kubernetes.io/memory-pressure: NoSchedule
    node.kubernetes.io/pid-pressure: NoSchedule
    node.kubernetes.io/unschedulable: NoSchedule
  renamed_annotations:                 # of pods: a migration renames the stored ones, and admission names the successor
    kube32.io/topics: kube32.io/event-topics
    kube32.io/call-timeout: kube32.io/execution-budget
    kube32.io/wasm: kube32.io/wasm-base64
  condition_taints:                    # NoSchedule while a Node's condition is True
    MemoryPressure: node.kubernetes.io/memory-pressure
    DiskPressure: node.kubernetes.io/disk-pressure
    PIDPressure: node.kubernetes.io/pid-pressure
    NetworkUnavailable: node.kubernetes.io/network-unavailable
  lease_namespace: kube-node-lease
  node_server_suffix: ".node.kube32"   # DNS name in a kubelet's serving certificate: <node> and this
  restore_marker: restore.incomplete   # in a data directory while a backup is written into it
  path_ca: /cacerts                    # the cluster's CA certificate in PEM, for anybody: who joins knows its fingerprint
  api_server_name: kubernetes          # in the API server's certificate, whatever its address; no node can get it
  authority_name: kube32-ca            # the common name of a cluster's CA
  user_admin: "kubernetes-admin"
  user_join: "system:kube32:join"
  user_node_prefix: "system:node:"
  user_controller_prefix: "system:kube32:"
  user_apiserver: "system:kube32:apiserver"
  user_controllers: "system:kube32:controllers"
  user_anonymous: "system:anonymous"
  user_account_prefix: "system:serviceaccount:"
  group_accounts: "system:serviceaccounts"
  group_view: "kube32:view"
  token_issuer: "https://kubernetes.default.svc.cluster.local"
  binding_user_prefix: "kube32:user:"             # the binding that kube32-cli user add makes
  group_masters: "system:masters"
  group_nodes: "system:nodes"
  group_controllers: "system:kube32:controllers"
  group_authenticated: "system:authenticated"
  group_unauthenticated: "system:unauthenticated"
  event_component_controller: kube32-checkpoint-controller
  event_component_scheduler: default-scheduler
  event_component_garbage: garbage-collector-controller
  event_component_taints: taint-eviction-controller
  event_component_routes: kube32-routes-controller
  event_component_claims: persistentvolume-controller
  event_component_node_lifecycle: kube32-node-lifecycle-controller
  event_component_kubelet: kubelet
  event_component_deployments: deployment-controller
  event_component_daemonsets: daemonset-controller
  event_component_devices: kube32-device-controller
  event_component_jobs: job-controller
  scheduler_name: default-scheduler
  agent_controllers: kube-controller-manager     # User-Agents, hence field managers, of the control plane and of nodes
  agent_kubelet: kubelet
  # The Kubernetes API whose behaviour and schemas are offered (/version): kubectl of one minor more or less says nothing.
  kubernetes_version: v1.36.0
  init_namespaces: [default, kube-system, kube-public, kube-node-lease]
