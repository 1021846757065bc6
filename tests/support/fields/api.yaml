# What happens to each field that a client can send, unless its schema marks it `idle`. table.py has the format.
# An entry is one of these:
#   two readers   of the simulator, below host/kube32, and of the firmware, below firmware/src. A type that no board
#                 serves has only the first.
#   members       It only groups other fields, which have their own evidence.
#   refused       A request that sets it gets 422.
#   warned        A request that sets it gets a warning, which the schema does not declare.
#   stored        It is information for other clients, who read it back.
#   moot: REASON  Kubernetes gives the same result for every value, or ignores it too.
# tests/contract/admission/test_idle_fields.py sends each refused, warned and stored field to both API servers.

ObjectMeta:
  annotations: model/objects.py:annotation api/objects.cpp:annotation
  labels: model/objects.py:labels_of api/objects.cpp:labels_of
  name namespace: api/admission/metadata.py:place api/admission/metadata.cpp:place
  generateName: api/admission/metadata.py:_generated api/admission/metadata.cpp:prepare_create
  finalizers: api/admission/metadata.py:is_finished api/admission/metadata.cpp:is_finished
  uid resourceVersion: api/admission/metadata.py:check_preconditions api/admission/metadata.cpp:check_preconditions
  managedFields: api/apply/managed.py:_FIELD api/apply/apply.cpp:merge_applied
  ownerReferences: controllers/garbage/graph.py:owners_of controllers/garbage/collector.cpp:owners_of
  creationTimestamp deletionGracePeriodSeconds deletionTimestamp generation selfLink: {moot: The server sets or removes it.}
ManagedFieldsEntry:
  fieldsV1 manager operation subresource time: api/apply/owners.py:_given api/apply/apply.cpp:merge_applied
  apiVersion fieldsType: {moot: "Each built-in kind has one version, and there is one format."}
OwnerReference:
  apiVersion blockOwnerDeletion kind name uid: controllers/garbage/graph.py:owners_of controllers/garbage/collector.cpp:GarbageCollector
  controller: model/objects.py:controller_of api/objects.cpp:controller_of
LabelSelector:
  matchExpressions matchLabels: model/label_selectors.py:selects api/objects.cpp:selects
LabelSelectorRequirement:
  key operator values: model/label_selectors.py:holds api/objects.cpp:selects
DeleteOptions:
  dryRun gracePeriodSeconds orphanDependents preconditions propagationPolicy: api/verbs/delete_options.py:of api/verbs/delete.cpp:delete_options_of
  ignoreStoreReadErrorWithClusterBreakingPotential: {moot: The store holds no unreadable objects.}
Preconditions:
  resourceVersion uid: api/verbs/delete_options.py:of api/verbs/delete.cpp:delete_options_of

# Pods
PodSpec:
  activeDeadlineSeconds: kubelet/pods/worker.py:_watch_deadline kubelet/pod.cpp:watch_deadline
  affinity: controllers/node_match.py:_node_affinity controllers/node_match.cpp:matches_required_affinity
  automountServiceAccountToken: kubelet/inputs/tokens.py:mounted kubelet/account_tokens.cpp:wants_one
  containers initContainers: kubelet/pods/worker.py:__init__ kubelet/pod.cpp:PodWorker
  enableServiceLinks: kubelet/inputs/config.py:links_of kubelet/container_start.cpp:surround
  ephemeralContainers: refused
  hostname: kubelet/inputs/config.py:environment kubelet/config.cpp:fill_environment
  imagePullSecrets: oci/credentials.py:logins_of api/rbac/node_authorizer.cpp:pod_uses
  nodeName: model/objects.py:node_of api/objects.cpp:node_of
  nodeSelector: controllers/scheduling.py:_all_refusals controllers/scheduling.cpp:check_rules
  overhead: controllers/resources.py:requests api/formats/needs.cpp:pod_requests
  readinessGates: kubelet/state/pod_status.py:gates_of kubelet/status.cpp:gates
  restartPolicy: kubelet/pods/container.py:_policy kubelet/container.cpp:wait_before_restart
  schedulerName: controllers/scheduler.py:wants_node controllers/scheduler.cpp:wants_node
  schedulingGates: controllers/scheduler.py:_schedule controllers/scheduler.cpp:Scheduler
  securityContext: members
  serviceAccount: api/kinds/pods.py:default_admitted api/kinds/pod_defaults.cpp:default_account
  serviceAccountName: kubelet/inputs/tokens.py:_account kubelet/account_tokens.cpp:token_for
  terminationGracePeriodSeconds: kubelet/pods/worker.py:_delete_gracefully kubelet/pod.cpp:expire
  tolerations: controllers/node_match.py:toleration_of controllers/node_match.cpp:toleration_of
  volumes: kubelet/inputs/volumes.py:mounts kubelet/volumes.cpp:make
PodTemplateSpec:
  metadata spec: controllers/workloads/pods.py:pod_of controllers/workloads/pod_control.cpp:new_pod
LocalObjectReference:
  name: oci/credentials.py:logins_of api/rbac/node_authorizer.cpp:pod_uses
PodReadinessGate:
  conditionType: kubelet/state/pod_status.py:gates_of kubelet/status.cpp:gates
PodSchedulingGate:
  name: stored
Binding:
  target: api/subresources/binding.py:_bind api/subresources/binding.cpp:bind_pod
ObjectReference:
  name: api/subresources/binding.py:_bind api/subresources/binding.cpp:bind_pod
  apiVersion fieldPath kind namespace resourceVersion uid: {moot: "A Binding's target is a Node, which its name identifies."}
Eviction:
  deleteOptions: api/subresources/eviction.py:handle api/subresources/eviction.cpp:try_eviction

# Scheduling
Affinity:
  nodeAffinity: controllers/node_match.py:_node_affinity controllers/node_match.cpp:matches_required_affinity
  podAffinity podAntiAffinity: controllers/neighbours.py:__init__ controllers/neighbours.cpp:liking
NodeAffinity:
  preferredDuringSchedulingIgnoredDuringExecution: controllers/node_match.py:preferred_weight controllers/node_match.cpp:preferred_weight
  requiredDuringSchedulingIgnoredDuringExecution: controllers/node_match.py:matches_required_affinity controllers/node_match.cpp:matches_required_affinity
PreferredSchedulingTerm:
  preference weight: controllers/node_match.py:preferred_weight controllers/node_match.cpp:preferred_weight
NodeSelector:
  nodeSelectorTerms: controllers/node_match.py:matches_required_affinity controllers/node_match.cpp:matches_required_affinity
NodeSelectorTerm:
  matchExpressions matchFields: controllers/node_match.py:matches_term controllers/node_match.cpp:matches_node_term
NodeSelectorRequirement:
  key operator values: controllers/node_match.py:_holds controllers/node_match.cpp:satisfies_all
PodAffinity PodAntiAffinity:
  preferredDuringSchedulingIgnoredDuringExecution: controllers/neighbours.py:_PREFERRED controllers/neighbours.cpp:terms
  requiredDuringSchedulingIgnoredDuringExecution: controllers/neighbours.py:_REQUIRED controllers/neighbours.cpp:terms
WeightedPodAffinityTerm:
  podAffinityTerm weight: controllers/neighbours.py:__init__ controllers/neighbours.cpp:liking
PodAffinityTerm:
  labelSelector namespaces: controllers/neighbours.py:_covers controllers/neighbours.cpp:term_covers
  topologyKey: controllers/neighbours.py:_place controllers/neighbours.cpp:domain_of
Toleration:
  effect key value: controllers/node_match.py:_tolerates controllers/node_match.cpp:toleration_of
  tolerationSeconds: controllers/taint_eviction.py:seconds_tolerated controllers/taint_eviction.cpp:seconds_tolerated
NodeSpec:
  providerID: stored
  taints: controllers/node_match.py:untolerated_taints controllers/node_match.cpp:untolerated_taints
  unschedulable: controllers/scheduling.py:is_cordoned api/formats/needs.cpp:is_cordoned
Taint:
  effect key value: controllers/node_match.py:_tolerates controllers/node_match.cpp:toleration_of
  timeAdded: stored

# Containers
Container:
  args command: kubelet/inputs/config.py:arguments kubelet/config.cpp:arguments_of
  env envFrom: kubelet/inputs/config.py:environment kubelet/config.cpp:fill_environment
  image: kubelet/inputs/images.py:_module_of kubelet/modules.cpp:load
  # A board never pulls. A pod with an oci:// image reports that, whatever its policy is.
  imagePullPolicy: oci/cache.py:pull kubelet/modules.cpp:load:image
  lifecycle: kubelet/pods/hooks.py:run_hook kubelet/health.cpp:go_on
  livenessProbe readinessProbe startupProbe: kubelet/pods/probes.py:_run kubelet/health.cpp:watch
  name: kubelet/pods/container.py:__init__ kubelet/container.cpp:Container
  ports: kubelet/pods/probes.py:port_of kubelet/health.cpp:port_of
  resources: controllers/resources.py:_container_requests api/formats/needs.cpp:container_requests
  restartPolicy: refused
  securityContext: model/grants.py:grants_of kubelet/settings.cpp:grants_of
  terminationMessagePath: kubelet/inputs/volumes.py:last_words kubelet/volumes.cpp:add_last_words
  terminationMessagePolicy: kubelet/pods/last_words.py:with_last_words kubelet/container.cpp:with_last_words
  volumeMounts: kubelet/inputs/volumes.py:mounts kubelet/volumes.cpp:make
ContainerPort:
  containerPort name: kubelet/pods/probes.py:port_of kubelet/health.cpp:port_of
  protocol: model/sockets.py:host_ports kubelet/sockets/table_ports.cpp:open_host_port
ResourceRequirements:
  limits requests: controllers/resources.py:_container_requests api/formats/needs.cpp:container_requests
SecurityContext:
  capabilities: model/grants.py:grants_of kubelet/settings.cpp:grants_of
Capabilities:
  add: model/grants.py:grants_of kubelet/settings.cpp:grants_of
EnvVar:
  name value valueFrom: kubelet/inputs/config.py:_value kubelet/config.cpp:fill_environment
EnvVarSource:
  configMapKeyRef secretKeyRef: kubelet/inputs/config.py:_KEY_REFS kubelet/config.cpp:fill_environment
  fieldRef resourceFieldRef: kubelet/inputs/config.py:_value kubelet/config.cpp:fill_environment
ConfigMapKeySelector SecretKeySelector:
  key name optional: kubelet/inputs/config.py:key kubelet/config.cpp:env
ObjectFieldSelector:
  apiVersion: {moot: A Pod has one version.}
  fieldPath: kubelet/inputs/config.py:_value kubelet/config.cpp:fill_environment
ResourceFieldSelector:
  containerName divisor resource: kubelet/inputs/downward.py:resource_value kubelet/config.cpp:resource_of
EnvFromSource:
  configMapRef prefix secretRef: kubelet/inputs/config.py:env_from kubelet/config.cpp:env_from
ConfigMapEnvSource SecretEnvSource:
  name optional: kubelet/inputs/config.py:env_from kubelet/config.cpp:env_from
Lifecycle:
  postStart: kubelet/pods/health.py:begin kubelet/health.cpp:go_on
  preStop: kubelet/pods/health.py:before_stop kubelet/health.cpp:before_stop
LifecycleHandler:
  httpGet sleep: kubelet/pods/hooks.py:run_hook kubelet/health.cpp:run_hook
SleepAction:
  seconds: kubelet/pods/hooks.py:run_hook kubelet/health.cpp:run_hook
Probe:
  exec grpc: refused
  failureThreshold successThreshold: kubelet/pods/probes.py:_ready kubelet/health.cpp:tells_readiness
  httpGet tcpSocket: kubelet/pods/probes.py:_probe kubelet/health.cpp:probe_once
  initialDelaySeconds periodSeconds: kubelet/pods/probes.py:_outcomes kubelet/health.cpp:next
  terminationGracePeriodSeconds: kubelet/pods/health.py:_on_hopeless kubelet/health.cpp:give_up
  timeoutSeconds: kubelet/pods/probes.py:_timeout_s kubelet/health.cpp:probe_once
HTTPGetAction:
  host httpHeaders path: kubelet/pods/probes.py:http_call kubelet/health.cpp:write_request
  port: kubelet/pods/probes.py:_probe kubelet/health.cpp:ask
HTTPHeader:
  name value: kubelet/pods/probes.py:http_call kubelet/health.cpp:write_request
TCPSocketAction:
  port: kubelet/pods/probes.py:_probe kubelet/health.cpp:probe_once

# Volumes
VolumeMount:
  mountPath readOnly subPath: kubelet/inputs/volumes.py:_mount kubelet/volumes.cpp:mount
  name: kubelet/inputs/volumes.py:mounts kubelet/volumes.cpp:make
  subPathExpr: kubelet/inputs/volumes.py:_with_sub_path kubelet/volumes.cpp:mount
Volume:
  configMap downwardAPI projected secret: kubelet/inputs/projections.py:files kubelet/volumes.cpp:files_of
  ephemeral: kubelet/inputs/volumes.py:_mount kubelet/volumes.cpp:mount
  csi flexVolume persistentVolumeClaim: kubelet/inputs/volumes.py:_mount kubelet/storage/layout.cpp:directory_of
  emptyDir: kubelet/inputs/volumes.py:_mount kubelet/volumes.cpp:empty_dirs_of
  kube32.io/sd: api/kinds/pods.py:rewrite_volumes:claim api/schema/fields.cpp:rewrite_volumes:claim
  name: kubelet/inputs/volumes.py:mounts kubelet/volumes.cpp:make
SdVolumeSource:
  claim: api/kinds/pods.py:rewrite_volumes api/schema/fields.cpp:rewrite_volumes
ConfigMapVolumeSource ConfigMapProjection:
  name: kubelet/inputs/projections.py:_config_map kubelet/config.cpp:files
  items optional: kubelet/inputs/projections.py:_keys kubelet/config.cpp:files
SecretVolumeSource:
  secretName: kubelet/inputs/projections.py:_secret kubelet/config.cpp:files
  items optional: kubelet/inputs/projections.py:_keys kubelet/config.cpp:files
SecretProjection:
  name: kubelet/inputs/projections.py:_secret kubelet/config.cpp:files
  items optional: kubelet/inputs/projections.py:_keys kubelet/config.cpp:files
KeyToPath:
  key path: kubelet/inputs/projections.py:_keys kubelet/config.cpp:files
DownwardAPIVolumeSource DownwardAPIProjection:
  items: kubelet/inputs/projections.py:_downward kubelet/volumes.cpp:files_of
DownwardAPIVolumeFile:
  fieldRef path resourceFieldRef: kubelet/inputs/projections.py:_downward kubelet/volumes.cpp:files_of
ProjectedVolumeSource:
  sources: kubelet/inputs/projections.py:_projected kubelet/volumes.cpp:files_of
VolumeProjection:
  clusterTrustBundle podCertificate: refused
  configMap downwardAPI secret: kubelet/inputs/projections.py:files kubelet/volumes.cpp:files_of
  serviceAccountToken: kubelet/inputs/projections.py:_projected kubelet/volumes.cpp:files_of
ServiceAccountTokenProjection:
  audience expirationSeconds: kubelet/inputs/projections.py:_projected kubelet/config.cpp:token
  path: kubelet/inputs/projections.py:_projected kubelet/volumes.cpp:files_of
EmptyDirVolumeSource:
  sizeLimit: kubelet/inputs/empty_dirs.py:quota_of kubelet/volumes.cpp:empty_dirs_of
CSIVolumeSource FlexVolumeSource:
  driver: kubelet/inputs/volumes.py:_driver kubelet/storage/layout.cpp:directory_of
  readOnly: kubelet/inputs/volumes.py:_driver kubelet/volumes.cpp:mount
PersistentVolumeClaimVolumeSource:
  claimName: kubelet/inputs/volumes.py:_claim kubelet/storage/layout.cpp:directory_of
  readOnly: kubelet/inputs/volumes.py:_claim kubelet/volumes.cpp:mount
EphemeralVolumeSource:
  volumeClaimTemplate: controllers/claims/facts.py:claims_of controllers/claims/binding.cpp:of
PersistentVolumeClaimTemplate:
  metadata spec: controllers/claims/keeper.py:_make controllers/claims/keeper.cpp:ClaimKeeper
PersistentVolumeClaimSpec:
  accessModes: api/admission/protections.py:_by_claims api/admission/protections.cpp:refusal_by_claims
  resources: controllers/claims/binding.py:_bind controllers/claims/binding.cpp:bind_claim
  storageClassName: controllers/claims/facts.py:class_of controllers/claims/binding.cpp:is_ours
  volumeName: controllers/claims/binding.py:_can_be_bound controllers/claims/binding.cpp:can_be_bound
VolumeResourceRequirements:
  requests: controllers/claims/binding.py:_bind controllers/claims/binding.cpp:bind_claim
StorageClass:
  provisioner: controllers/claims/binding.py:is_ours
  reclaimPolicy: controllers/claims/keeper.py:_remove_data

# Workloads
DeploymentSpec:
  minReadySeconds: controllers/workloads/deployments/controller.py:_sorted controllers/workloads/pod_control.cpp:is_available
  paused: controllers/workloads/deployments/controller.py:_decide controllers/workloads/deployment_rollout.cpp:Rollout
  progressDeadlineSeconds: controllers/workloads/deployments/status.py:deadline_of controllers/workloads/deployments.cpp:DeploymentController
  replicas: controllers/workloads/deployments/rollout.py:replicas_of controllers/workloads/deployment_rollout.cpp:Rollout
  revisionHistoryLimit: controllers/workloads/deployments/history.py:trim controllers/workloads/deployment_history.cpp:trim
  selector: controllers/workloads/pods.py:claim controllers/workloads/pods.cpp:owner_selects
  strategy: controllers/workloads/deployments/rollout.py:is_rolling controllers/workloads/deployment_rollout.cpp:Rollout
  template: controllers/workloads/deployments/history.py:__init__ controllers/workloads/deployments.cpp:DeploymentController
DeploymentStrategy:
  rollingUpdate: controllers/workloads/deployments/rollout.py:bounds controllers/workloads/deployment_rollout.cpp:Rollout
  type: controllers/workloads/deployments/rollout.py:is_rolling controllers/workloads/deployment_rollout.cpp:Rollout
RollingUpdateDeployment:
  maxSurge maxUnavailable: controllers/workloads/deployments/rollout.py:bounds controllers/workloads/deployment_rollout.cpp:Rollout
ScaleSpec:
  replicas: api/subresources/scale.py:_scaled api/subresources/scale.cpp:write_scale
DaemonSetSpec:
  minReadySeconds: controllers/workloads/daemons/controller.py:_judge controllers/workloads/pod_control.cpp:is_available
  selector: controllers/workloads/pods.py:claim controllers/workloads/pods.cpp:owner_selects
  template: controllers/workloads/daemons/nodes.py:__init__ controllers/workloads/daemons.cpp:daemon_template
  updateStrategy: controllers/workloads/daemons/update.py:rolling controllers/workloads/daemons.cpp:DaemonSetController
DaemonSetUpdateStrategy:
  rollingUpdate type: controllers/workloads/daemons/update.py:rolling controllers/workloads/daemons.cpp:DaemonSetController
RollingUpdateDaemonSet:
  maxSurge maxUnavailable: controllers/workloads/daemons/update.py:bounds controllers/workloads/daemons.cpp:DaemonSetController
JobSpec:
  activeDeadlineSeconds: controllers/workloads/jobs/controller.py:_start controllers/workloads/jobs.cpp:JobController
  backoffLimit: controllers/workloads/jobs/status.py:_limit_of controllers/workloads/jobs.cpp:exceeds_backoff_limit
  backoffLimitPerIndex: controllers/workloads/jobs/index_failures.py:limit_of controllers/workloads/jobs.cpp:JobController
  completionMode: controllers/workloads/jobs/tally.py:is_indexed controllers/workloads/job_tally.cpp:JobTally
  completions: controllers/workloads/jobs/policy.py:success_rule controllers/workloads/jobs.cpp:wanted_active
  managedBy: controllers/workloads/jobs/controller.py:_sync controllers/workloads/job_pods.cpp:is_job_managed
  manualSelector: api/kinds/workloads.py:generate_selector api/kinds/workloads.cpp:generate_selector
  maxFailedIndexes: controllers/workloads/jobs/index_failures.py:words_of controllers/workloads/jobs.cpp:job_failure
  parallelism: controllers/workloads/jobs/status.py:parallelism_of controllers/workloads/jobs.cpp:wanted_active
  podFailurePolicy: controllers/workloads/jobs/policy.py:judge controllers/workloads/job_tally.cpp:failure_action
  podReplacementPolicy: controllers/workloads/jobs/tally.py:replaces_failed_only controllers/workloads/job_tally.cpp:replaces_failed_only
  selector: controllers/workloads/pods.py:claim controllers/workloads/pods.cpp:owner_selects
  successPolicy: controllers/workloads/jobs/policy.py:success_rule controllers/workloads/jobs.cpp:set_job_target
  suspend: controllers/workloads/jobs/status.py:is_suspended controllers/workloads/jobs.cpp:wanted_active
  template: controllers/workloads/jobs/controller.py:_create controllers/workloads/jobs.cpp:JobController
  ttlSecondsAfterFinished: controllers/workloads/jobs/ttl.py:_on_job controllers/workloads/jobs.cpp:JobController
PodFailurePolicy:
  rules: controllers/workloads/jobs/policy.py:judge controllers/workloads/job_tally.cpp:failure_action
PodFailurePolicyRule:
  action: controllers/workloads/jobs/policy.py:_verdict controllers/workloads/job_tally.cpp:failure_action
  onExitCodes: controllers/workloads/jobs/policy.py:_by_exit_code controllers/workloads/job_tally.cpp:rule_match
  onPodConditions: controllers/workloads/jobs/policy.py:_by_condition controllers/workloads/job_tally.cpp:rule_match
PodFailurePolicyOnExitCodesRequirement:
  containerName operator values: controllers/workloads/jobs/policy.py:_by_exit_code controllers/workloads/job_tally.cpp:rule_match
PodFailurePolicyOnPodConditionsPattern:
  status type: controllers/workloads/jobs/policy.py:_by_condition controllers/workloads/job_tally.cpp:rule_match
SuccessPolicy:
  rules: controllers/workloads/jobs/policy.py:success_rule controllers/workloads/jobs.cpp:set_job_target
SuccessPolicyRule:
  succeededCount succeededIndexes: controllers/workloads/jobs/policy.py:success_rule controllers/workloads/jobs.cpp:set_job_target
PodDisruptionBudgetSpec:
  maxUnavailable minAvailable: model/budgets.py:room api/formats/budgets.cpp:count
  selector: model/budgets.py:covers api/formats/budgets.cpp:covers
  unhealthyPodEvictionPolicy: api/subresources/eviction.py:_may_go_unhealthy api/subresources/eviction.cpp:budget_refusal

# Networking
ServiceSpec:
  allocateLoadBalancerNodePorts type: api/kinds/addresses.py:_has_node_ports api/kinds/addresses.cpp:has_node_ports
  clusterIP ports selector sessionAffinity: controllers/routes/table.py:_service controllers/routes/table.cpp:RouteWriter
  clusterIPs ipFamilies ipFamilyPolicy: api/kinds/addresses.py:_allocate_address api/kinds/addresses.cpp:allocate_address
  loadBalancerClass: stored
  loadBalancerSourceRanges: refused
  publishNotReadyAddresses: api/computed/endpoints.py:endpoints api/computed/facts.cpp:takes_requests
  sessionAffinityConfig: members
SessionAffinityConfig:
  clientIP: members
ServicePort:
  appProtocol name targetPort: api/computed/ports.py:_resolved api/computed/facts.cpp:target_ports
  nodePort port: controllers/routes/table.py:_service controllers/routes/table.cpp:port_route
IngressSpec:
  defaultBackend rules: controllers/routes/table.py:_rules controllers/routes/table.cpp:RouteWriter
  ingressClassName: controllers/routes/table.py:class_of controllers/routes/table.cpp:ingress_class_of
  tls: refused
IngressRule:
  host http: controllers/routes/table.py:_rules controllers/routes/table.cpp:RouteWriter
HTTPIngressRuleValue:
  paths: controllers/routes/table.py:_rules controllers/routes/table.cpp:RouteWriter
HTTPIngressPath:
  backend path pathType: controllers/routes/table.py:_rules controllers/routes/table.cpp:RouteWriter
IngressBackend:
  service: controllers/routes/table.py:_backend controllers/routes/table.cpp:RouteWriter
IngressServiceBackend:
  name port: controllers/routes/table.py:_backend controllers/routes/table.cpp:RouteWriter
ServiceBackendPort:
  name number: controllers/routes/table.py:_backend controllers/routes/table.cpp:RouteWriter
IngressClassSpec:
  controller: controllers/routes/table.py:served controllers/routes/table.cpp:is_ingress_served
NetworkPolicySpec:
  egress: egress/policy.py:allows api/egress/policy.cpp:permits
  ingress: egress/policy.py:admits proxy/table.cpp:admits
  podSelector: egress/policy.py:_selecting api/egress/policy.cpp:applies
  policyTypes: egress/policy.py:restricts_egress api/egress/policy.cpp:applies
NetworkPolicyEgressRule:
  ports to: egress/policy.py:allows api/egress/policy.cpp:matches
NetworkPolicyIngressRule:
  from ports: egress/policy.py:admits proxy/table.cpp:admits
NetworkPolicyPeer:
  ipBlock namespaceSelector podSelector: egress/policy.py:_is_peer api/egress/policy.cpp:is_peer
NetworkPolicyPort:
  endPort port protocol: egress/policy.py:_is_port api/egress/policy.cpp:is_port
IPBlock:
  cidr except: egress/policy.py:_is_peer proxy/table.cpp:has_peer

# Configuration and records
ConfigMap:
  binaryData data: kubelet/inputs/config.py:_fetch kubelet/config.cpp:keys
  immutable: api/kinds/objects.py:_check_immutable api/kinds/objects.cpp:check_immutable_data
Secret:
  data: kubelet/inputs/config.py:_fetch kubelet/config.cpp:keys
  immutable: api/kinds/objects.py:_check_immutable api/kinds/objects.cpp:check_immutable_data
  stringData: api/kinds/objects.py:default api/kinds/objects.cpp:default_secret
  type: api/kinds/objects.py:check api/kinds/objects.cpp:check_secret
ServiceAccount:
  automountServiceAccountToken: kubelet/inputs/tokens.py:mounted kubelet/account_tokens.cpp:wants_one
NamespaceSpec:
  finalizers: controllers/namespaces.py:_finalize controllers/garbage/namespaces.cpp:NamespaceController
LeaseSpec:
  acquireTime holderIdentity leaseDurationSeconds leaseTransitions renewTime: stored
Event:
  action count eventTime firstTimestamp involvedObject lastTimestamp message reason related: stored
  reportingComponent reportingInstance series source type: stored
NewEvent:
  action deprecatedCount deprecatedFirstTimestamp deprecatedLastTimestamp deprecatedSource eventTime note: stored
  reason regarding related reportingController reportingInstance series type: stored

# Kube32's own kinds
ModuleSpec:
  description: stored
CheckpointSpec:
  action: controllers/checkpoint/record.py:is_move api/formats/checkpoints.cpp:is_move
  cancel: controllers/checkpoint/record.py:is_cancelled api/formats/checkpoints.cpp:is_cancelled
  containerName: controllers/checkpoint/preparation.py:_container controllers/checkpoint/preparation.cpp:subject_problem
  podName: controllers/checkpoint/record.py:pod_name api/formats/checkpoints.cpp:pod_name_of
  podUID: controllers/checkpoint/preparation.py:plan controllers/checkpoint/preparation.cpp:prepare
  target: controllers/checkpoint/preparation.py:_target controllers/checkpoint/preparation.cpp:pick_target
CheckpointTarget:
  nodeName nodeSelector: controllers/checkpoint/target.py:pick_target controllers/checkpoint/preparation.cpp:pick_target
DeviceSpec:
  adc hardware inputs secret uart: controllers/devices/objects.py:_connect_own_driver controllers/devices/objects.cpp:connect_own_driver
  calibration config pins: controllers/devices/objects.py:_environment controllers/devices/objects.cpp:driver_environment
  driver image intervalMs nodeName nodeSelector python: controllers/devices/objects.py:pod_of controllers/devices/objects.cpp:pod_of
  i2c: model/devices.py:i2c_of api/formats/devices.cpp:i2c_of
  memory: controllers/devices/objects.py:_limits controllers/devices/objects.cpp:driver_limits
DeviceCalibration:
  from name offset to unit valid: controllers/devices/objects.py:_environment controllers/devices/objects.cpp:driver_environment
DeviceI2C:
  address bus mux: model/devices.py:i2c_of api/formats/devices.cpp:i2c_of
  scl sda: controllers/devices/objects.py:pod_of controllers/devices/objects.cpp:pod_of
DeviceMux:
  address: model/devices.py:i2c_of api/formats/devices.cpp:i2c_of
  channel: controllers/devices/objects.py:pod_of controllers/devices/objects.cpp:pod_of
DeviceSecret:
  name: controllers/devices/objects.py:_connect_own_driver controllers/devices/objects.cpp:connect_own_driver
  # A change of the spec raises the generation, which replaces the driver pod.
  revision: controllers/devices/objects.py:pod_of:generation controllers/devices/objects.cpp:pod_of:generation
DeviceUART:
  baud port rx tx: controllers/devices/objects.py:_connect_own_driver controllers/devices/objects.cpp:connect_own_driver

# Authentication and authorization
Role:
  rules: api/rbac/index.py:apply
ClusterRole:
  aggregationRule: api/rbac/aggregation.py:rules_of
  rules: api/rbac/index.py:apply
AggregationRule:
  clusterRoleSelectors: api/rbac/aggregation.py:rules_of
PolicyRule:
  apiGroups nonResourceURLs resourceNames resources verbs: api/rbac/rules.py:_FIELDS
RoleBinding ClusterRoleBinding:
  roleRef subjects: api/rbac/index.py:_bind
RoleRef:
  apiGroup: {moot: Only one value is valid.}
  kind name: api/rbac/index.py:role_key_of
Subject:
  apiGroup: {moot: Only one value is valid for each kind.}
  kind name namespace: api/rbac/index.py:_subject
SelfSubjectAccessReviewSpec:
  nonResourceAttributes resourceAttributes: api/subresources/reviews.py:_attributes api/rbac/reviews.cpp:review_access
SubjectAccessReviewSpec:
  extra groups uid user: api/subresources/reviews.py:_access_of
  nonResourceAttributes resourceAttributes: api/subresources/reviews.py:_attributes
ResourceAttributes:
  fieldSelector labelSelector: {moot: No RBAC rule depends on a selector.}
  group name namespace resource subresource verb version: api/subresources/reviews.py:_attributes api/rbac/reviews.cpp:review_access
NonResourceAttributes:
  path verb: api/subresources/reviews.py:_attributes api/rbac/reviews.cpp:review_access
SelfSubjectRulesReviewSpec:
  namespace: api/subresources/reviews.py:_self_rules api/rbac/reviews.cpp:review_rules
TokenReviewSpec:
  audiences token: api/subresources/reviews.py:_token
TokenRequestSpec:
  audiences boundObjectRef: api/subresources/tokens.py:handle
  expirationSeconds: api/subresources/tokens.py:_seconds
BoundObjectReference:
  apiVersion kind name uid: api/subresources/tokens.py:_bound

# Custom resources
CustomResourceDefinitionSpec:
  conversion: members
  group names scope: api/custom/building.py:_kind
  preserveUnknownFields: refused
  versions: api/custom/building.py:kinds_of
CustomResourceConversion:
  strategy webhook: refused
CustomResourceDefinitionNames:
  categories kind listKind plural shortNames singular: api/custom/building.py:_kind
CustomResourceDefinitionVersion:
  additionalPrinterColumns: api/custom/columns.py:columns_of
  deprecated deprecationWarning: api/custom/building.py:_deprecation
  name selectableFields subresources: api/custom/building.py:_kind
  schema: api/custom/building.py:_schema
  served storage: api/custom/building.py:kinds_of
CustomResourceColumnDefinition:
  description format jsonPath name priority type: api/custom/columns.py:columns_of
CustomResourceValidation:
  openAPIV3Schema: api/custom/building.py:_schema
SelectableField:
  jsonPath: api/custom/building.py:_kind
CustomResourceSubresources:
  scale status: api/custom/building.py:_kind
CustomResourceSubresourceScale:
  labelSelectorPath specReplicasPath statusReplicasPath: api/custom/building.py:_kind
JSONSchemaProps:
  $ref $schema additionalItems definitions dependencies id patternProperties uniqueItems: refused
  description example externalDocs title: stored
  x-kubernetes-validations: warned
  additionalProperties allOf anyOf enum exclusiveMaximum exclusiveMinimum format items not nullable oneOf: api/custom/schema.py:_node
  pattern properties required type x-kubernetes-embedded-resource x-kubernetes-int-or-string: api/custom/schema.py:_node
  x-kubernetes-list-map-keys x-kubernetes-list-type x-kubernetes-preserve-unknown-fields: api/custom/schema.py:_node
  default: api/custom/schema.py:_set_default
  maxItems minItems: api/custom/validation.py:_array
  maxLength minLength: api/custom/validation.py:_string
  maxProperties minProperties: api/custom/validation.py:_object
  maximum minimum multipleOf: api/custom/validation.py:_number
  x-kubernetes-map-type: api/apply/nodes.py:_schema_map
