apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: machinenetworkpolicies.kairon.zyvor.dev}
spec:
  group: kairon.zyvor.dev
  scope: Namespaced
  names: {kind: MachineNetworkPolicy, listKind: MachineNetworkPolicyList, plural: machinenetworkpolicies, singular: machinenetworkpolicy, shortNames: [kmnp], categories: [kairon]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
        - {name: Machine, type: string, jsonPath: .spec.machineName}
        - {name: Phase, type: string, jsonPath: .status.phase}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Message, type: string, jsonPath: .status.message, priority: 1}
      schema:
        openAPIV3Schema:
          type: object
          description: "Egress rules for a namespace's machines on a tap network."
          required: [spec]
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              description: "Desired state."
              required: [policy]
              properties:
                machineName: {type: string, description: "The selected machine. Takes precedence over selector."}
                selector: {type: object, additionalProperties: {type: string}, description: "Labels that select machines; {} selects all."}
                policy:
                  type: object
                  description: "Rules for the connections that a guest opens."
                  properties:
                    defaultAllow: {type: boolean, default: false, description: "Allow all destinations if allowCidrs and allowPorts are empty."}
                    allowCidrs:
                      type: array
                      maxItems: 1024
                      description: "Allowed IPv4 destinations, such as 10.0.0.0/8."
                      items: &cidr {type: string, pattern: '^((25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])\.){3}(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])/(3[0-2]|[12]?[0-9])$'}
                    denyCidrs: {type: array, maxItems: 1024, items: *cidr, description: "Destinations that no policy can allow."}
                    allowPorts:
                      type: array
                      maxItems: 1024
                      description: "Allowed destination ports, such as tcp/443 or udp/5000-5100. With allowCidrs, both must match."
                      items: {type: string, pattern: '^(tcp|udp|sctp)/[1-9][0-9]{0,4}(-[1-9][0-9]{0,4})?$'}
                    allowIcmp: {type: boolean, description: "Allow ICMP to allowCidrs, or to any address if that is empty."}
                    maxEgressMbps: {type: integer, minimum: 1, maximum: 100000, description: "Drop traffic above this rate, in Mbit/s."}
                    maxEgressPps: {type: integer, minimum: 1, maximum: 100000000, description: "Drop traffic above this rate, in packets per second."}
                    auditMode: {type: boolean, description: "Count what the policy would drop, without enforcing it."}
                    allowFqdns: &unsupported {type: array, maxItems: 0, items: {type: string}, description: "Not supported: must be empty."}
                    groups: *unsupported
                    labels: *unsupported
                    entities: *unsupported
                    sampleRate: {type: integer, minimum: 0, maximum: 0, description: "Not supported: must be 0."}
                cnp: {type: object, maxProperties: 0, x-kubernetes-preserve-unknown-fields: true, description: "Not supported: must be empty."}
                cilium:
                  type: object
                  description: "Cilium integration."
                  properties:
                    sync: {type: boolean, description: "Maintain a CiliumNetworkPolicy with the same name and rules."}
            status:
              type: object
              description: "Observed state."
              properties:
                phase: {type: string, description: "Pending, Applied or Error."}
                message: {type: string, description: "Human-readable detail."}
                observedGeneration: {type: integer, format: int64, description: "The metadata.generation on which this status is based."}
                observedMachines: {type: integer, description: "Running or paused machines on which the current rules are loaded."}
                effectiveSynced: {type: boolean, description: "Whether the policy selects at least one machine, and its current rules are loaded on all of them."}
                ciliumNetworkPolicyRef: {type: string, description: "Name of the CiliumNetworkPolicy."}
                ciliumSyncMessage: {type: string, description: "Why the policy is not synced to Cilium, or is only partly synced."}
