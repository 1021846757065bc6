apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: machinequotas.kairon.zyvor.dev}
spec:
  group: kairon.zyvor.dev
  scope: Namespaced
  names: {kind: MachineQuota, listKind: MachineQuotaList, plural: machinequotas, singular: machinequota, shortNames: [mq], categories: [kairon]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
        - {name: MaxMachines, type: integer, jsonPath: .spec.maxMachines}
        - {name: UsedMachines, type: integer, jsonPath: .status.usedMachines}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: "Limits the total resources of the machines in a namespace. Unset fields are unlimited."
          required: [spec]
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              description: "Desired state."
              properties:
                maxMachines: {type: integer, minimum: 0, description: "Maximum number of machines."}
                maxTotalCpu: {x-kubernetes-int-or-string: true, description: "Maximum total vCPUs."}
                maxTotalMemory: {x-kubernetes-int-or-string: true, description: "Maximum total memory, such as 8Gi."}
            status:
              type: object
              description: "Observed state."
              properties:
                usedMachines: {type: integer, description: "Machines that count against the quota."}
                usedTotalCpuCores: {type: integer, description: "Total vCPUs that count against the quota."}
                usedTotalMemoryMiB: {type: integer, format: int64, description: "Total memory that counts against the quota, in MiB."}
