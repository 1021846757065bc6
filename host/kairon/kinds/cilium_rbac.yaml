# What `kaironctl install --cilium` adds to the account.
- apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRole
  metadata: {name: kairon-cilium}
  rules:
    - {apiGroups: [cilium.io], resources: [ciliumnetworkpolicies], verbs: [get, create, update, delete]}
- apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRoleBinding
  metadata: {name: kairon-cilium}
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: kairon-cilium}
  subjects: [{kind: ServiceAccount, name: kairon, namespace: kairon-system}]
