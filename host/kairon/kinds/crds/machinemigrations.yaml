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
              required: [machineName]
              properties:
                machineName: {type: string, minLength: 1, description: "Name of a Machine in the same namespace."}
                strategy: {type: string, default: auto, enum: [auto, live, cold], description: "auto uses live migration if both nodes support it."}
                targetNode: {type: string, description: "Target node. If omitted, the controller chooses."}
                mode: {type: string, default: pre-copy, enum: [pre-copy, post-copy], description: "Only pre-copy is supported."}
                discardSavedStates: {type: boolean, description: "Live-migrate even if VM states saved in the local disk are lost."}
                bandwidthMbps: {type: integer, format: int64, minimum: 0, description: "Bandwidth limit for copying the local disk and memory, in Mbit/s."}
                maxDowntimeMs: {type: integer, format: int64, minimum: 0, description: "Maximum downtime at switchover."}
                multifdChannels: {type: integer, minimum: 0, maximum: 255, description: "Parallel connections for the memory transfer."}
                migrationNetwork: {type: string, description: "Name of a network known to the target's migration adapter."}
                cancel: {type: boolean, description: "Cancels the migration unless the commit has been requested. Cannot be unset."}
                recovery:
                  type: object
                  description: "An operator's decision for a migration in NeedsRecovery."
                  required: [action, acknowledgedDiagnosis, reason]
                  properties:
                    action: {type: string, enum: [ConfirmDestinationCommitted, ConfirmDestinationNotCommitted, ForceAbort]}
                    acknowledgedDiagnosis: {type: string, enum: [DestinationCommitted, DestinationNotCommitted, Unknown], description: "The diagnosis that the operator read in status.recovery."}
                    reason: {type: string, minLength: 1, description: "Reason for the decision."}
            status:
              type: object
              properties:
                phase: {type: string, description: "Current lifecycle phase."}
                phaseSince: {type: string, format: date-time, description: "Time of the last phase change."}
                message: {type: string, description: "Human-readable detail."}
                attempt: {type: integer, description: "Number of attempts started."}
                sourceNode: {type: string}
                targetNode: {type: string}
                vcpus: {type: integer, description: "vCPUs at the start. Growth beyond this is checked against quotas."}
                memoryMiB: {type: integer, format: int64, description: "Memory at the start. Growth beyond this is checked against quotas."}
                targetCpuSet: {type: array, items: {type: integer, format: int64}, description: "Cores reserved on the target for a pinned machine."}
                effectiveStrategy: {type: string, description: "The strategy chosen: live or cold."}
                powerState: {type: string, description: "Power state to restore after a cold migration."}
                runtimeID: {type: string, description: "ID of the machine in kairon-runtime."}
                sessionID: {type: string}
                transferID: {type: string}
                transferPhase: {type: string}
                backend: {type: string}
                ramTransferred: {type: integer, format: int64}
                ramRemaining: {type: integer, format: int64}
                ramTotal: {type: integer, format: int64}
                totalTimeMs: {type: integer, format: int64}
                downtimeMs: {type: integer, format: int64, description: "Time for which the guest was paused."}
                dataPlaneEncrypted: {type: boolean, description: "Whether the transfer uses TLS."}
                recovery:
                  type: object
                  description: "What both nodes report in NeedsRecovery, and the decision that was applied."
                  properties:
                    diagnosis: {type: string}
                    sourceRuntimeStatus: {type: string}
                    destinationSessionPhase: {type: string}
                    destinationRuntimeStatus: {type: string}
                    destinationRuntimeFound: {type: boolean}
                    diagnosedAt: {type: string, format: date-time}
                    appliedAction: {type: string}
                    appliedReason: {type: string}
                    appliedAcknowledgedDiagnosis: {type: string}
                    appliedAt: {type: string, format: date-time}
