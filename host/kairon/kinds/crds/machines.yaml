apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: machines.kairon.zyvor.dev}
spec:
  group: kairon.zyvor.dev
  scope: Namespaced
  names: {kind: Machine, listKind: MachineList, plural: machines, singular: machine, shortNames: [km, kvmachine], categories: [kairon]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
        - {name: Node, type: string, jsonPath: .spec.nodeName}
        - {name: Phase, type: string, jsonPath: .status.phase}
        - {name: CPU, type: string, jsonPath: .spec.resources.cpu}
        - {name: Memory, type: string, jsonPath: .spec.resources.memory}
        - {name: IP, type: string, jsonPath: .status.guestIP}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Message, type: string, jsonPath: .status.message, priority: 1}
      schema:
        openAPIV3Schema:
          type: object
          description: "A virtual machine."
          required: [spec]
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              description: "Desired state."
              properties:
                nodeName: {type: string, description: "Assigned node. Set by the controller and changed by migrations."}
                instanceTypeName: {type: string, description: "MachineInstanceType that supplies the resources, unless both cpu and memory are set."}
                image:
                  type: object
                  description: "Read-only base image. The machine writes to a local overlay disk."
                  properties:
                    path: {type: string, minLength: 1, description: "Path relative to the node's image directory."}
                    digest: {type: string, pattern: "^sha256:[0-9a-f]{64}$", description: "Expected digest of the image."}
                    diskSize: {x-kubernetes-int-or-string: true, description: "Size of the local disk, such as 20Gi; at least that of the image, which is the default. Fixed at creation."}
                    catalogName: {type: string, minLength: 1, description: "Name of an image on the node, without its extension."}
                    source:
                      type: object
                      description: "Remote location of the image. Requires digest."
                      properties:
                        httpURL: {type: string, minLength: 1, description: "URL from which each node downloads and caches the image."}
                resources:
                  type: object
                  description: "CPUs, memory and their placement on the host."
                  properties:
                    cpu: {x-kubernetes-int-or-string: true, minLength: 1, description: "Number of vCPUs; fractions are rounded up."}
                    memory: {x-kubernetes-int-or-string: true, minLength: 1, description: "Guest memory, such as 512Mi."}
                    maxCpu: {x-kubernetes-int-or-string: true, description: "Upper bound for CPU hotplug. Fixed at creation."}
                    maxMemory: {x-kubernetes-int-or-string: true, description: "Upper bound for memory hotplug. Fixed at creation."}
                    hugepages: {type: boolean, description: "Back guest memory with huge pages."}
                    numaNode: {type: integer, minimum: 0, description: "Host NUMA node for guest memory."}
                    cpuSet: {type: string, description: "Host cores to run on, such as 2-3,5."}
                    cpuPinning: {type: boolean, default: false, description: "Pin the machine to dedicated cores, one per vCPU."}
                    allocatedCpuSet:
                      type: array
                      description: "Dedicated cores assigned by the controller."
                      items: {type: integer, format: int64, minimum: 0}
                    limits:
                      type: object
                      description: "cgroup limits. Can be changed while the machine runs."
                      properties:
                        cpuQuotaPercent: {type: integer, minimum: 1, description: "CPU time limit; 100 is one core."}
                        memoryMaxBytes: {type: integer, format: int64, minimum: 1, description: "Memory limit of the QEMU process in bytes, including guest memory."}
                        ioWeight: {type: integer, minimum: 1, maximum: 10000, description: "Relative share of disk I/O; the default is 100."}
                        pidsMax: {type: integer, format: int64, minimum: 1, description: "Maximum number of QEMU threads."}
                runtime:
                  type: object
                  description: "Hypervisor, CPU model, firmware and direct kernel boot."
                  default: {}
                  properties:
                    backend: {type: string, default: auto, enum: [auto, qemu, cloud-hypervisor, firecracker, flux-vm], description: "Hypervisor. Only auto and qemu are supported."}
                    cpuModel: {type: string, description: "Guest CPU: x86-64-v2, x86-64-v3, x86-64-v4 or a named QEMU model. The default is status.cpuModel, or an x86-64-v2 model for a new machine."}
                    firmware: {type: string, enum: [bios, uefi], description: "The default is uefi for an image with an EFI system partition and no BIOS boot code, and otherwise bios. Fixed at creation."}
                    kernel: {type: string, description: "Kernel for direct boot, relative to the node's image directory."}
                network:
                  type: object
                  description: "The guest's network interface."
                  default: {}
                  properties:
                    mode: {type: string, default: user, enum: [user, tap, macvtap], description: "Network mode: user (NAT) or tap; macvtap is not supported. Fixed at creation."}
                    netns: {type: boolean, default: false, description: "Not supported: a machine that sets it is not started."}
                    staticNetwork: {type: boolean, default: false, description: "Configure the address through cloud-init instead of DHCP. Needs mode tap."}
                    dataplaneMode: {type: string, enum: [legacy, ebpf, cilium], description: "Only legacy, which means nftables, is supported. Needs mode tap."}
                    ciliumAttach: {type: boolean, description: "Not supported: a machine that sets it is not started."}
                    bridge: {type: string, description: "Not supported: a machine that sets it is not started."}
                    parent: {type: string, description: "Not supported: a machine that sets it is not started."}
                    mac: {type: string, pattern: "^([0-9A-Fa-f]{2}:){5}[0-9A-Fa-f]{2}$", description: "MAC address of the guest."}
                    tapName: {type: string, description: "Not supported: a machine that sets it is not started."}
                    podUID: {type: string, description: "Not supported: a machine that sets it is not started."}
                    macvtapMode: {type: string, enum: [bridge, vepa, private, passthru], description: "Not supported: a machine that sets it is not started."}
                    forwards:
                      type: array
                      description: "Node ports forwarded to the guest in mode user. Fixed at creation."
                      items:
                        type: object
                        required: [hostPort, guestPort]
                        properties:
                          hostPort: {type: integer, minimum: 1, maximum: 65535, description: "Port on the node's address."}
                          guestPort: {type: integer, minimum: 1, maximum: 65535, description: "Port in the guest."}
                          protocol: {type: string, default: tcp, enum: [tcp, udp], description: "Transport protocol."}
                cloudInit:
                  type: object
                  description: "cloud-init configuration for the first boot. Fixed at creation."
                  properties:
                    hostname: {type: string, description: "Guest hostname."}
                    user: {type: string, description: "User to create, with passwordless sudo, instead of the image's default user."}
                    sshAuthorizedKeys: {type: array, items: {type: string}, description: "SSH public keys for spec.cloudInit.user, or for the image's default user if that is unset."}
                    packages: {type: array, items: {type: string}, description: "Packages to install."}
                    runCmd: {type: array, items: {type: string}, description: "Shell commands to run as root at the end of the first boot."}
                    writeFiles:
                      type: array
                      description: "Files to create in the guest."
                      items:
                        type: object
                        required: [path, content]
                        properties:
                          path: {type: string, description: "Absolute path in the guest."}
                          content: {type: string, description: "Text of the file."}
                          permissions: {type: string, description: "Octal mode, such as 0644."}
                powerState:
                  type: string
                  default: Running
                  enum: [Running, Stopped, Paused, Halted]
                  description: "Desired power state. Halted keeps the local disk. Stopped deletes it if the annotation kairon.zyvor.dev/discard-disk is true, and otherwise only halts a machine that has one. Put persistent data on a PVC."
                tenant: {type: string, description: "Opaque label passed to the runtime."}
                ttlSeconds: {type: integer, format: int64, minimum: 0, description: "Delete the machine this many seconds after its creation; 0 means never."}
                placement:
                  type: object
                  description: "Scheduling constraints."
                  properties:
                    architecture: {type: string, description: "Required value of the node label kubernetes.io/arch."}
                    nodeSelector: {type: object, additionalProperties: {type: string}, description: "Labels that the node must have."}
                    tolerations:
                      type: array
                      description: "Node taints that the machine tolerates."
                      items:
                        type: object
                        properties:
                          key: {type: string, description: "Taint key. If empty, Exists matches all taints."}
                          operator: {type: string, enum: [Exists, Equal], description: "Equal (the default) compares the value; Exists matches any value."}
                          value: {type: string, description: "Taint value."}
                          effect: {type: string, enum: [NoSchedule, PreferNoSchedule, NoExecute], description: "Taint effect. If empty, all effects match."}
                    affinity:
                      type: array
                      description: "Each term requires a selected machine in the node's topology domain."
                      items: &term
                        type: object
                        required: [labelSelector, topologyKey]
                        properties:
                          labelSelector: {type: object, additionalProperties: {type: string}, description: "Labels that select machines."}
                          topologyKey: {type: string, minLength: 1, description: "Node label that defines the topology domain."}
                    antiAffinity: {type: array, items: *term, description: "Each term forbids a selected machine in the node's topology domain."}
                    preferredAffinity:
                      type: array
                      description: "Prefers nodes whose topology domain has a selected machine."
                      items: &preferred
                        type: object
                        required: [labelSelector, topologyKey, weight]
                        properties:
                          labelSelector: {type: object, additionalProperties: {type: string}, description: "Labels that select machines."}
                          topologyKey: {type: string, minLength: 1, description: "Node label that defines the topology domain."}
                          weight: {type: integer, format: int32, description: "Influence of the term on a node's score."}
                    preferredAntiAffinity: {type: array, items: *preferred, description: "Prefers nodes whose topology domain has no selected machine."}
                    topologySpreadConstraints:
                      type: array
                      description: "Spreads the selected machines across topology domains."
                      items:
                        type: object
                        required: [topologyKey, labelSelector]
                        properties:
                          topologyKey: {type: string, minLength: 1, description: "Node label that defines the topology domain."}
                          labelSelector: {type: object, additionalProperties: {type: string}, description: "Labels that select machines."}
                          maxSkew: {type: integer, format: int32, minimum: 0, description: "Largest allowed difference between the machine counts of two domains."}
                          whenUnsatisfiable: {type: string, default: ScheduleAnyway, enum: [DoNotSchedule, ScheduleAnyway], description: "DoNotSchedule enforces maxSkew; ScheduleAnyway only prefers emptier domains."}
                security:
                  type: object
                  description: "Firmware security features; none is supported."
                  properties:
                    secureBoot: {type: boolean, description: "Not supported: a machine that sets it is not started."}
                    tpm: {type: boolean, description: "Not supported: a machine that sets it is not started."}
                volumes:
                  type: array
                  description: "PVCs in the same namespace. Without an image, the first is the boot disk."
                  items:
                    type: object
                    required: [name, claimName]
                    properties:
                      name: {type: string, minLength: 1, description: "Name of the volume, unique in the machine."}
                      claimName: {type: string, minLength: 1, description: "Name of the PVC."}
                deviceClaims:
                  type: array
                  description: "ResourceClaims in the same namespace whose PCI devices are passed through."
                  items:
                    type: object
                    required: [name]
                    properties: {name: {type: string, minLength: 1, description: "Name of the ResourceClaim."}}
                guestAgent:
                  type: object
                  description: "Channels to qemu-guest-agent."
                  properties:
                    enabled: {type: boolean, default: false, description: "The guest runs qemu-guest-agent, which exec and quiesced snapshots require."}
                    console: {type: boolean, default: false, description: "The guest runs a second qemu-guest-agent on the virtio-serial port dev.zyvor.kairon.agent.0, for exec and files."}
                sandbox:
                  type: object
                  description: "Runs the machine as a microVM, from spec.runtime.kernel or a template."
                  properties:
                    egress: {type: boolean, description: "Allow outbound connections. Fixed at creation."}
                    templateName: {type: string, description: "Template on the node to resume from. It supplies the kernel, image and resources."}
                    httpProxyPorts: {type: array, items: {type: integer, minimum: 1, maximum: 65535}, description: "Guest ports that the HTTP proxy may reach. Can be changed while the machine runs."}
                serviceFabric:
                  type: object
                  description: "Not supported: a machine that lists services is not started."
                  properties:
                    services:
                      type: array
                      description: "Not supported: must be empty."
                      items:
                        type: object
                        required: [name, port]
                        properties:
                          name: {type: string, description: "Not supported."}
                          port: {type: integer, minimum: 1, maximum: 65535, description: "Not supported."}
                          weight: {type: integer, description: "Not supported."}
            status:
              type: object
              description: "Observed state."
              properties:
                phase: {type: string, description: "Current lifecycle phase."}
                nodeName: {type: string, description: "Node that last ran the machine."}
                runtimeID: {type: string, description: "ID of the machine in kairon-runtime."}
                onlyUefiVariables: {type: boolean, description: "Whether UEFI variables are the machine's only local data, and its node can transfer them in a cold migration."}
                uefiVariables: {type: string, description: "The encrypted UEFI variables, from a cold migration until the machine starts on the target."}
                ownDisk: {type: boolean, description: "Whether the machine has a local overlay disk or UEFI variables on its node."}
                claims: {type: array, items: {type: string}, description: "PVCs attached when the machine was created."}
                volumes:
                  type: array
                  description: "Attached volumes. They differ from an edited spec.volumes until the machine is stopped and started."
                  items:
                    type: object
                    required: [name, claimName]
                    properties:
                      name: {type: string, description: "Name of the volume, unique in the machine."}
                      claimName: {type: string, description: "Name of the PVC."}
                pendingChanges: {type: array, items: {type: string}, description: "Edited fields that take effect only after the machine is stopped and started."}
                machineType: {type: string, description: "QEMU machine type, which the target of a live migration must support."}
                cpuModel: {type: string, description: "Guest CPU model, which the target of a migration must support. It is kept while the machine is stopped."}
                cpuControls: {type: array, items: {type: string}, description: "Speculation controls that the guest got at its last boot, in addition to its CPU model. The target of a live migration must offer them."}
                accelerator: {type: string, description: "QEMU accelerator: kvm or tcg. The target of a live migration must use the same one."}
                firmware: {type: string, description: "uefi if the VM has that firmware, and otherwise absent."}
                cpuVendor: {type: string, description: "Vendor of the host's CPU, which a guest sees with KVM. The target of a live migration must have the same one."}
                relay: {type: string, description: "Address and certificate fingerprint of the node's relay for console and exec."}
                guestIP: {type: string, description: "IPv4 address of the guest. In mode user it is private to the machine."}
                guestIPs: {type: array, items: {type: string}, description: "The address in status.guestIP, as a list."}
                observedGeneration: {type: integer, format: int64, description: "The metadata.generation on which this status is based."}
                message: {type: string, description: "Human-readable detail."}
                appliedVCPUs: {type: integer, format: int64, description: "vCPUs that the guest has, including hot-plugged ones."}
                appliedMemoryMiB: {type: integer, format: int64, description: "Memory that the guest has in MiB, including hot-plugged memory."}
                appliedResourceLimits:
                  type: object
                  description: "The spec.resources.limits that are in effect."
                  properties:
                    cpuQuotaPercent: {type: integer, description: "CPU time limit; 100 is one core."}
                    memoryMaxBytes: {type: integer, format: int64, description: "Memory limit of the QEMU process in bytes, including guest memory."}
                    ioWeight: {type: integer, description: "Relative share of disk I/O; the default is 100."}
                    pidsMax: {type: integer, format: int64, description: "Maximum number of QEMU threads."}
                resourceUsage:
                  type: object
                  description: "Usage of the QEMU process, updated every minute. A cpuPercent of 100 is one core."
                  properties:
                    cpuPercent: {type: number, description: "CPU usage in percent; 100 is one core."}
                    memoryBytes: {type: integer, format: int64, description: "Host memory in use, in bytes."}
                    diskReadBytes: {type: integer, format: int64, description: "Total bytes read from storage."}
                    diskWriteBytes: {type: integer, format: int64, description: "Total bytes written to storage."}
                volumeStagingPath: {type: string, description: "Defined for compatibility with upstream Kairon; never set."}
                volumePublishPath: {type: string, description: "Defined for compatibility with upstream Kairon; never set."}
                volumeHandle: {type: string, description: "Defined for compatibility with upstream Kairon; never set."}
                volumeDriver: {type: string, description: "Drivers of the attached PersistentVolumes, separated by commas."}
                conditions:
                  type: array
                  description: "Conditions, such as Ready and NodeUnreachable."
                  items:
                    type: object
                    required: [type, status, lastTransitionTime]
                    properties:
                      type: {type: string, description: "Name of the condition."}
                      status: {type: string, enum: ["True", "False", Unknown], description: "Whether the condition holds."}
                      reason: {type: string, description: "Machine-readable cause."}
                      message: {type: string, description: "Human-readable detail."}
                      lastTransitionTime: {type: string, format: date-time, description: "Time at which status last changed."}
                      observedGeneration: {type: integer, format: int64, description: "The metadata.generation on which this status is based."}
                network: {type: object, x-kubernetes-preserve-unknown-fields: true, description: "In mode tap: the allocated guestIP, tapName and dataplane.policyFingerprint. In mode user: linkDown, while a network policy selects the machine."}
