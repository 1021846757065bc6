apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: migrationpolicies.kairon.zyvor.dev}
spec:
  group: kairon.zyvor.dev
  scope: Namespaced
  names: {kind: MigrationPolicy, listKind: MigrationPolicyList, plural: migrationpolicies, singular: migrationpolicy, shortNames: [kmp], categories: [kairon]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
        - {name: BandwidthMbps, type: integer, jsonPath: .spec.bandwidthMbps}
        - {name: MaxConcurrent, type: integer, jsonPath: .spec.maxConcurrent}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: "Limits the bandwidth and concurrency of migrations of the selected machines."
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
                bandwidthMbps: {type: integer, format: int64, minimum: 0, description: "Bandwidth limit for copying the local disk and memory, in Mbit/s; 0 is unlimited."}
                maxConcurrent: {type: integer, minimum: 0, description: "Maximum concurrent migrations of the selected machines."}
