# The code below host/kairon that acts on each field of a spec, or refuses it. table.py has the format.
Machine:
  nodeName: controller/placement.py:_assign
  instanceTypeName: controller/placement.py:_with_resources
  image: node/machines.py:_request
  cloudInit guestAgent network resources tenant: node/request.py:request_for
  runtime: kinds/machine.py:backend_of
  powerState: kinds/machine.py:specified_power
  ttlSeconds: controller/placement.py:_left_s
  placement: controller/nodes.py:_refusals
  security serviceFabric: node/request.py:_NOT_OFFERED
  volumes: node/volumes.py:disks
  deviceClaims: kinds/device_claims.py:allocated_claims
  sandbox: node/request.py:_sandbox
Machine.image:
  catalogName digest path source: node/images.py:path
  diskSize: kinds/boot.py:disk_size_mib
Machine.image.source:
  httpURL: node/images.py:path
# An instance type's spec becomes the resources of its machines.
Machine.resources MachineInstanceType:
  cpu: kinds/machine.py:cpus
  memory: kinds/machine.py:memory_mib
  cpuSet hugepages maxCpu maxMemory numaNode: node/request.py:request_for
  cpuPinning: controller/nodes.py:pins
Machine.resources:
  allocatedCpuSet: kinds/machine.py:cores
  limits: node/machines.py:_adjust
Machine.resources.limits:
  cpuQuotaPercent ioWeight memoryMaxBytes pidsMax: node/request.py:host_limits
Machine.runtime:
  backend: kinds/machine.py:backend_of
  cpuModel: kinds/machine.py:specified_cpu_model
  firmware: kinds/boot.py:firmware
  kernel: node/machines.py:_request
Machine.network:
  forwards mac mode: node/request.py:_network
  bridge ciliumAttach netns parent tapName: node/request.py:_NOT_OFFERED
  dataplaneMode macvtapMode podUID staticNetwork: node/request.py:_tap
Machine.network.forwards:
  guestPort hostPort protocol: node/request.py:_network
Machine.cloudInit:
  hostname packages runCmd sshAuthorizedKeys user writeFiles: node/request.py:_CLOUD_INIT
Machine.cloudInit.writeFiles:
  content path permissions: runtime/request.py:WriteFile
Machine.placement:
  affinity antiAffinity architecture nodeSelector: controller/nodes.py:_refusals
  tolerations: controller/nodes.py:_tolerated
  preferredAffinity preferredAntiAffinity: controller/nodes.py:_ranked
  topologySpreadConstraints: controller/nodes.py:_spread
Machine.placement.tolerations:
  effect key operator value: controller/nodes.py:_tolerated
Machine.placement.affinity Machine.placement.antiAffinity:
  labelSelector topologyKey: controller/nodes.py:_satisfied
Machine.placement.preferredAffinity Machine.placement.preferredAntiAffinity:
  labelSelector topologyKey: controller/nodes.py:_satisfied
  weight: controller/nodes.py:_ranked
Machine.placement.topologySpreadConstraints:
  labelSelector topologyKey: controller/nodes.py:_counts
  maxSkew: controller/nodes.py:_keeps_spread
  whenUnsatisfiable: controller/nodes.py:_spread
Machine.security:
  secureBoot tpm: node/request.py:_NOT_OFFERED
Machine.volumes:
  claimName name: node/volumes.py:disks
Machine.deviceClaims:
  name: kinds/device_claims.py:allocated_claims
Machine.guestAgent:
  console enabled: node/request.py:request_for
Machine.sandbox:
  egress: node/request.py:_sandbox
  templateName: kinds/machine.py:template_of
  httpProxyPorts: node/relay.py:_proxy
Machine.serviceFabric:
  services: node/request.py:_NOT_OFFERED
Machine.serviceFabric.services:
  name port weight: node/request.py:_NOT_OFFERED:services
MachineMigration:
  machineName: kinds/machine.py:machine_of
  strategy targetNode: controller/admission.py:_choose
  migrationNetwork: controller/admission.py:_obstacle
  bandwidthMbps discardSavedStates maxDowntimeMs mode multifdChannels: node/move.py:_begin
  cancel: node/move.py:_is_unwanted
  recovery: node/recovery.py:look
MachineMigration.recovery:
  acknowledgedDiagnosis action reason: node/recovery.py:look
MigrationPolicy:
  selector: controller/admission.py:_policies
  bandwidthMbps: controller/admission.py:_start
  maxConcurrent: controller/admission.py:_check_limits
MachineDisruptionBudget:
  selector: controller/budgets.py:_covers
  maxUnavailable minAvailable: controller/budgets.py:counts
MachineQuota:
  maxMachines maxTotalCpu maxTotalMemory: controller/quotas.py:most
MachineNetworkPolicy:
  machineName selector: kinds/network.py:selects
  cnp policy: kinds/network.py:rules_of
  cilium: controller/network_policies.py:sync_cilium
MachineNetworkPolicy.policy:
  allowCidrs allowIcmp allowPorts auditMode defaultAllow denyCidrs maxEgressMbps maxEgressPps: kinds/network.py:rules_of
  allowFqdns entities groups labels sampleRate: kinds/network.py:_UNSUPPORTED
MachineNetworkPolicy.cilium:
  sync: controller/network_policies.py:sync_cilium
MachineSnapshot:
  machineName: kinds/machine.py:machine_of
  volumeSnapshotClassName: controller/snapshots.py:_one
  withoutLocalDisk: controller/snapshots.py:_check_local_disk
MachineSnapshotRestore:
  snapshotName storageClassName storageSize targetClaimName volumeName: controller/restores.py:_make
