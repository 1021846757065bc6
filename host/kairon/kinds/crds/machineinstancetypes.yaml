apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: machineinstancetypes.kairon.zyvor.dev}
spec:
  group: kairon.zyvor.dev
  scope: Namespaced
  names: {kind: MachineInstanceType, listKind: MachineInstanceTypeList, plural: machineinstancetypes, singular: machineinstancetype, shortNames: [kmit], categories: [kairon]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
        - {name: CPU, type: string, jsonPath: .spec.cpu}
        - {name: Memory, type: string, jsonPath: .spec.memory}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: "A named set of resources, applied to a Machine when it is created."
          required: [spec]
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              description: "Desired state."
              required: [cpu, memory]
              properties:
                cpu: {x-kubernetes-int-or-string: true, minLength: 1, description: "Number of vCPUs; fractions are rounded up."}
                memory: {x-kubernetes-int-or-string: true, minLength: 1, description: "Guest memory, such as 512Mi."}
                maxCpu: {x-kubernetes-int-or-string: true, description: "Upper bound for CPU hotplug. Fixed at creation."}
                maxMemory: {x-kubernetes-int-or-string: true, description: "Upper bound for memory hotplug. Fixed at creation."}
                hugepages: {type: boolean, description: "Back guest memory with huge pages."}
                numaNode: {type: integer, minimum: 0, description: "Host NUMA node for guest memory."}
                cpuSet: {type: string, description: "Host cores to run on, such as 2-3,5."}
                cpuPinning: {type: boolean, description: "Pin the machine to dedicated cores, one per vCPU."}
