# What `kaironctl install` makes beside the definitions: the namespace, and an account for the controller and
# kairon-storage. It also has the agents' verbs, for the tokens that earlier releases issued to them.
- apiVersion: v1
  kind: Namespace
  metadata: {name: kairon-system}
- apiVersion: v1
  kind: ServiceAccount
  metadata: {name: kairon, namespace: kairon-system}
- apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRole
  metadata: {name: kairon}
  rules:
    - {apiGroups: [kairon.zyvor.dev], resources: [machines], verbs: [get, list, watch, patch, delete]}
    - {apiGroups: [kairon.zyvor.dev], resources: [machinemigrations], verbs: [get, list, watch, create, patch, delete]}
    - {apiGroups: [kairon.zyvor.dev], resources: [machinesnapshots], verbs: [get, list, watch, patch]}
    - apiGroups: [kairon.zyvor.dev]
      resources: [machinesnapshotrestores, machinequotas, machinedisruptionbudgets, machineinstancetypes, migrationpolicies, machinenetworkpolicies]
      verbs: [list, watch]
    - apiGroups: [kairon.zyvor.dev]
      resources: [machines/status, machinemigrations/status, machinesnapshots/status, machinesnapshotrestores/status, machinequotas/status, machinedisruptionbudgets/status, machinenetworkpolicies/status]
      verbs: [patch]
    - {apiGroups: [""], resources: [nodes], verbs: [get, list, watch, create, patch]}
    - {apiGroups: [""], resources: [nodes/status], verbs: [patch]}
    - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, list, watch, create, patch]}
    - {apiGroups: [""], resources: [persistentvolumes], verbs: [get, list]}
    - {apiGroups: [storage.k8s.io], resources: [csidrivers, storageclasses], verbs: [get]}
    - {apiGroups: [storage.k8s.io], resources: [volumeattachments], verbs: [get, create, delete]}
    - {apiGroups: [""], resources: [events], verbs: [create, patch]}
    - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, watch, create, update, patch]}
    - {apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshots], verbs: [get, list, watch, create, patch]}
    - {apiGroups: [resource.k8s.io], resources: [resourceclaims], verbs: [get]}
    - {apiGroups: [resource.k8s.io], resources: [resourceslices], verbs: [list]}
- apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRoleBinding
  metadata: {name: kairon}
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: kairon}
  subjects: [{kind: ServiceAccount, name: kairon, namespace: kairon-system}]
- apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRole
  metadata:
    name: kairon-machines
    labels: {rbac.authorization.k8s.io/aggregate-to-edit: "true", rbac.authorization.k8s.io/aggregate-to-admin: "true"}
  rules:
    - {apiGroups: [kairon.zyvor.dev], resources: ["*"], verbs: [get, list, watch]}
    # Neither quotas nor status, in which the controller admits a machine.
    - apiGroups: [kairon.zyvor.dev]
      resources: [machines, machinemigrations, machinesnapshots, machinesnapshotrestores, machinedisruptionbudgets, machineinstancetypes, migrationpolicies, machinenetworkpolicies]
      verbs: [create, update, patch, delete]
- apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRole
  metadata:
    name: kairon-view
    labels: {rbac.authorization.k8s.io/aggregate-to-view: "true"}
  rules:
    - {apiGroups: [kairon.zyvor.dev], resources: ["*"], verbs: [get, list, watch]}
# Pods get a namespace of their own: in kairon-system, the right to create them would expose its Secrets.
- apiVersion: v1
  kind: Namespace
  metadata: {name: kairon-drain, labels: {pod-security.kubernetes.io/enforce: restricted}}
- apiVersion: rbac.authorization.k8s.io/v1
  kind: Role
  metadata: {name: kairon, namespace: kairon-drain}
  rules:
    - {apiGroups: [""], resources: [pods], verbs: [get, list, create, patch, delete]}
- apiVersion: rbac.authorization.k8s.io/v1
  kind: RoleBinding
  metadata: {name: kairon, namespace: kairon-drain}
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: kairon}
  subjects: [{kind: ServiceAccount, name: kairon, namespace: kairon-system}]
- apiVersion: rbac.authorization.k8s.io/v1
  kind: Role
  metadata: {name: kairon, namespace: kairon-system}
  rules:
    - {apiGroups: [""], resources: [secrets], resourceNames: [kairon-uefi-key], verbs: [get]}
- apiVersion: rbac.authorization.k8s.io/v1
  kind: RoleBinding
  metadata: {name: kairon, namespace: kairon-system}
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: kairon}
  subjects: [{kind: ServiceAccount, name: kairon, namespace: kairon-system}]
