apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: machinesnapshots.kairon.zyvor.dev}
spec:
  group: kairon.zyvor.dev
  scope: Namespaced
  names: {kind: MachineSnapshot, listKind: MachineSnapshotList, plural: machinesnapshots, singular: machinesnapshot, shortNames: [kms], categories: [kairon]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
        - {name: Machine, type: string, jsonPath: .spec.machineName}
        - {name: Phase, type: string, jsonPath: .status.phase}
        - {name: Ready, type: boolean, jsonPath: .status.readyToUse}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: "A point-in-time VolumeSnapshot of each of a machine's PVCs."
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
                volumeSnapshotClassName: {type: string, description: "VolumeSnapshotClass to use. If omitted, the cluster's default class applies."}
                withoutLocalDisk: {type: boolean, description: "Accepts that the snapshot lacks the machine's local disk, which holds the changes to its image and its UEFI variables. Without this field, the snapshot of a machine that has a local disk fails."}
            status:
              type: object
              description: "Observed state."
              properties:
                phase: {type: string, description: "Current lifecycle phase."}
                machineUID: {type: string, description: "UID of the Machine."}
                machineGeneration: {type: integer, format: int64, description: "The metadata.generation of a paused or powered-off Machine when the copy began. A change before the snapshot has succeeded fails it."}
                phaseSince: {type: string, format: date-time, description: "Time of the last phase change."}
                message: {type: string, description: "Human-readable detail."}
                readyToUse: {type: boolean, description: "Whether all volumes can be restored."}
                quiesced: {type: boolean, description: "Whether the guest's file systems stayed frozen for the whole copy. Otherwise a successful snapshot is of a paused or powered-off machine."}
                localDiskOmitted: {type: boolean, description: "Whether the machine had a local disk, which the snapshot does not include."}
                lostVolumes: {type: array, items: {type: string}, description: "Volumes whose VolumeSnapshots were deleted after the snapshot had succeeded. The others can still be restored."}
                volumeSnapshots:
                  type: array
                  description: "One VolumeSnapshot for each attached volume."
                  items:
                    type: object
                    required: [volumeName, volumeSnapshotName]
                    properties:
                      volumeName: {type: string, description: "Name of the machine's volume."}
                      volumeSnapshotName: {type: string, description: "Name of the VolumeSnapshot."}
                      volumeSnapshotUID: {type: string, description: "UID of the VolumeSnapshot."}
                      readyToUse: {type: boolean, description: "Whether this volume can be restored."}
