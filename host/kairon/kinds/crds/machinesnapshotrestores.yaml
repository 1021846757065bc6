apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: machinesnapshotrestores.kairon.zyvor.dev}
spec:
  group: kairon.zyvor.dev
  scope: Namespaced
  names: {kind: MachineSnapshotRestore, listKind: MachineSnapshotRestoreList, plural: machinesnapshotrestores, singular: machinesnapshotrestore, shortNames: [kmsr], categories: [kairon]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
        - {name: Snapshot, type: string, jsonPath: .spec.snapshotName}
        - {name: Claim, type: string, jsonPath: .status.restoredClaimName}
        - {name: Phase, type: string, jsonPath: .status.phase}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: "Creates a PVC from a MachineSnapshot. It does not create a machine."
          required: [spec]
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              description: "Desired state."
              required: [snapshotName, targetClaimName]
              properties:
                snapshotName: {type: string, minLength: 1, description: "MachineSnapshot to restore."}
                targetClaimName: {type: string, minLength: 1, description: "Name of the PVC to create."}
                volumeName: {type: string, description: "Volume to restore; required if the snapshot has several."}
                storageClassName: {type: string, description: "StorageClass of the new PVC. Defaults to that of the source PVC."}
                storageSize: {x-kubernetes-int-or-string: true, description: "Size of the new PVC. Defaults to the snapshot's restoreSize, or else the size of its source PVC."}
            status:
              type: object
              description: "Observed state."
              properties:
                phase: {type: string, description: "Current lifecycle phase."}
                snapshotUID: {type: string, description: "UID of the MachineSnapshot."}
                phaseSince: {type: string, format: date-time, description: "Time of the last phase change."}
                message: {type: string, description: "Human-readable detail."}
                restoredClaimName: {type: string, description: "Name of the PVC that was created."}
                restoredClaimUID: {type: string, description: "UID of that PVC."}
