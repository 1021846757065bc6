# The verbs of a node agent. `kaironctl certificate` binds both roles to one account for each node.
# RBAC cannot limit writes to the objects of one node: agent_policy.yaml does that, and kube32-sim has its rules built in.
- apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRole
  metadata: {name: kairon-agent}
  rules:
    - {apiGroups: [kairon.zyvor.dev], resources: [machines, machinemigrations], verbs: [get, list, watch, patch]}
    - {apiGroups: [kairon.zyvor.dev], resources: [machines/status, machinemigrations/status], verbs: [patch]}
    - {apiGroups: [kairon.zyvor.dev], resources: [machinenetworkpolicies], verbs: [list, watch]}
    - {apiGroups: [""], resources: [nodes], verbs: [get, create, patch]}
    - {apiGroups: [""], resources: [nodes/status], verbs: [patch]}
    - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, patch]}
    - {apiGroups: [""], resources: [persistentvolumes], verbs: [get, list]}
    - {apiGroups: [""], resources: [events], verbs: [create, patch]}
    - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create, patch]}
    - {apiGroups: [storage.k8s.io], resources: [csidrivers, storageclasses], verbs: [get]}
    - {apiGroups: [storage.k8s.io], resources: [volumeattachments], verbs: [get, create, delete]}
    - {apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshots], verbs: [get]}
    - {apiGroups: [resource.k8s.io], resources: [resourceclaims], verbs: [get]}
    - {apiGroups: [resource.k8s.io], resources: [resourceslices], verbs: [list]}
- apiVersion: rbac.authorization.k8s.io/v1
  kind: Role
  metadata: {name: kairon-agent, namespace: kairon-system}
  rules:
    - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list]}
    - {apiGroups: [""], resources: [secrets], resourceNames: [kairon-uefi-key], verbs: [get]}
