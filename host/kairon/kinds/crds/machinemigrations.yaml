apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: machinemigrations.kairon.zyvor.dev}
spec:
  group: kairon.zyvor.dev
  scope: Namespaced
  names: {kind: MachineMigration, listKind: MachineMigrationList, plural: machinemigrations, singular: machinemigration, shortNames: [kmm], categories: [kairon]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
        - {name: Machine, type: string, jsonPath: .spec.machineName}
        - {name: Strategy, type: string, jsonPath: .status.effectiveStrategy}
        - {name: Source, type: string, jsonPath: .status.sourceNode}
        - {name: Target, type: string, jsonPath: .status.targetNode}
        - {name: Phase, type: string, jsonPath: .status.phase}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Message, type: string, jsonPath: .status.message, priority: 1}
      schema:
        openAPIV3Schema:
          type: object
          description: "A live or cold migration of a machine to another node."
          required: [spec]
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              description: "Desired state."
              required: [machineName]
              properties:
                machineName: {type: string, minLength: 1, description: "Name of a Machine in the same namespace."}
                strategy: {type: string, default: auto, enum: [auto, live, cold], description: "live keeps the machine running. cold restarts it on the target, and needs the annotation kairon.zyvor.dev/discard-disk=true if it has a local disk. auto is live, or cold for a machine that is off and loses nothing."}
                targetNode: {type: string, description: "Target node. If omitted, the controller chooses."}
                mode: {type: string, default: pre-copy, enum: [pre-copy, post-copy], description: "Memory transfer mode. Only pre-copy is supported."}
                discardSavedStates: {type: boolean, description: "Live-migrate even if VM states saved in the local disk are lost."}
                bandwidthMbps: {type: integer, format: int64, minimum: 0, description: "Bandwidth limit for copying the local disk and memory, in Mbit/s. If 0 or unset, any MigrationPolicy sets the limit."}
                maxDowntimeMs: {type: integer, format: int64, minimum: 0, description: "Maximum downtime at switchover, in milliseconds. The default is 300."}
                multifdChannels: {type: integer, minimum: 0, maximum: 255, description: "Parallel connections for the memory transfer (multifd). The default, 0, disables multifd."}
                migrationNetwork: {type: string, description: "Not supported: a migration that sets it is blocked."}
                cancel: {type: boolean, description: "Cancels the migration unless the commit has been requested. Cannot be unset."}
                recovery:
                  type: object
                  description: "An operator's decision for a migration in NeedsRecovery."
                  required: [action, acknowledgedDiagnosis, reason]
                  properties:
                    action: {type: string, enum: [ConfirmDestinationCommitted, ConfirmDestinationNotCommitted, ForceAbort], description: "Confirms whether the target committed the migration. ForceAbort destroys the target's copy instead."}
                    acknowledgedDiagnosis: {type: string, enum: [DestinationCommitted, DestinationNotCommitted, Unknown], description: "The diagnosis that the operator read in status.recovery."}
                    reason: {type: string, minLength: 1, description: "Reason for the decision."}
            status:
              type: object
              description: "Observed state."
              properties:
                phase: {type: string, description: "Current lifecycle phase."}
                machineUID: {type: string, description: "UID of the Machine."}
                phaseSince: {type: string, format: date-time, description: "Time of the last phase change."}
                message: {type: string, description: "Human-readable detail."}
                attempt: {type: integer, description: "Number of attempts started."}
                sourceNode: {type: string, description: "Node that the machine leaves."}
                targetNode: {type: string, description: "Node that receives the machine."}
                vcpus: {type: integer, description: "The machine's vCPUs when the migration started. Growth beyond this is checked against quotas."}
                memoryMiB: {type: integer, format: int64, description: "The machine's memory in MiB when the migration started. Growth beyond this is checked against quotas."}
                targetCpuSet: {type: array, items: {type: integer, format: int64}, description: "Cores reserved on the target for a pinned machine."}
                effectiveStrategy: {type: string, description: "The strategy chosen: live or cold."}
                powerState: {type: string, description: "Power state to restore after a cold migration."}
                runtimeID: {type: string, description: "ID of the machine in kairon-runtime."}
                sessionID: {type: string, description: "ID of this attempt in both nodes' journals."}
                transferID: {type: string, description: "ID of the transfer in the source's runtime."}
                transferPhase: {type: string, description: "Last reported phase of the transfer, such as copying (disks), active (memory) or completed."}
                backend: {type: string, description: "Hypervisor on the target."}
                ramTransferred: {type: integer, format: int64, description: "Bytes of memory sent, including repeated pages."}
                ramRemaining: {type: integer, format: int64, description: "Bytes of memory still to send."}
                ramTotal: {type: integer, format: int64, description: "Size of the guest's memory in bytes."}
                totalTimeMs: {type: integer, format: int64, description: "Duration of the memory transfer, in milliseconds."}
                downtimeMs: {type: integer, format: int64, description: "Milliseconds for which the guest was paused, as QEMU reports it on the source. It excludes the commit."}
                dataPlaneEncrypted: {type: boolean, description: "Whether the transfer uses TLS."}
                recovery:
                  type: object
                  description: "What both nodes report in NeedsRecovery, and the decision that was applied."
                  properties:
                    diagnosis: {type: string, description: "Whether the target committed the migration: DestinationCommitted, DestinationNotCommitted or Unknown."}
                    sourceRuntimeStatus: {type: string, description: "State of the source's copy."}
                    destinationSessionPhase: {type: string, description: "Phase in the target's journal; empty if the target did not respond."}
                    destinationRuntimeStatus: {type: string, description: "State of the target's copy."}
                    destinationRuntimeFound: {type: boolean, description: "Whether the target reported a copy."}
                    diagnosedAt: {type: string, format: date-time, description: "Time at which these findings last changed."}
                    appliedAction: {type: string, description: "The spec.recovery.action that was carried out."}
                    appliedReason: {type: string, description: "The spec.recovery.reason of the applied action."}
                    appliedAcknowledgedDiagnosis: {type: string, description: "The spec.recovery.acknowledgedDiagnosis of the applied action."}
                    appliedAt: {type: string, format: date-time, description: "Time at which the action was carried out."}
