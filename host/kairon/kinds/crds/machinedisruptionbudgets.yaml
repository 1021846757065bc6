apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: machinedisruptionbudgets.kairon.zyvor.dev}
spec:
  group: kairon.zyvor.dev
  scope: Namespaced
  names: {kind: MachineDisruptionBudget, listKind: MachineDisruptionBudgetList, plural: machinedisruptionbudgets, singular: machinedisruptionbudget, shortNames: [mdb], categories: [kairon]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
        - {name: MinAvailable, type: string, jsonPath: .spec.minAvailable}
        - {name: MaxUnavailable, type: string, jsonPath: .spec.maxUnavailable}
        - {name: Allowed, type: integer, jsonPath: .status.disruptionsAllowed}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: "Limits how many selected machines may be unavailable during an evacuation."
          required: [spec]
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              description: "Desired state."
              required: [selector]
              properties:
                selector: {type: object, additionalProperties: {type: string}, description: "Labels that select machines."}
                minAvailable: {type: string, pattern: "^[0-9]+%?$", description: "Number or percentage of the selected machines that must stay available. Set either this or maxUnavailable."}
                maxUnavailable: {type: string, pattern: "^[0-9]+%?$", description: "Number or percentage of the selected machines that may be unavailable."}
            status:
              type: object
              description: "Observed state."
              properties:
                expectedMachines: {type: integer, description: "Machines covered by the budget."}
                currentHealthy: {type: integer, description: "Machines currently available."}
                desiredHealthy: {type: integer, description: "Machines that must stay available."}
                disruptionsAllowed: {type: integer, description: "Number of machines that may be disrupted now."}
