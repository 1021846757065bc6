# `kaironctl install --storage`: what kairon-storage needs beyond install.yaml.
- apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRole
  metadata: {name: kairon-storage}
  rules:
    - {apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshots/status], verbs: [patch]}
- apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRoleBinding
  metadata: {name: kairon-storage}
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: kairon-storage}
  subjects: [{kind: ServiceAccount, name: kairon, namespace: kairon-system}]
