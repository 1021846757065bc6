# Role, ClusterRole and their bindings. See meta.yaml for the notation.
package: io.k8s.api.rbac.v1
types:
  Role:
    doc: A set of permissions in one namespace.
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      rules: {type: "[PolicyRule]", list: atomic, doc: The permissions that the role grants.}
  ClusterRole:
    doc: "A set of permissions, for the whole cluster or for the namespace of a RoleBinding that refers to it."
    fields:
      aggregationRule: {type: AggregationRule, doc: Selects ClusterRoles whose rules are aggregated into this one.}
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      rules: {type: "[PolicyRule]", list: atomic, doc: The permissions that the role grants.}
  AggregationRule:
    doc: Selects the ClusterRoles whose rules are aggregated.
    fields:
      clusterRoleSelectors: {type: "[LabelSelector]", list: atomic, doc: Each selects ClusterRoles by their labels.}
  PolicyRule:
    doc: Verbs on resources or on paths.
    fields:
      apiGroups: {type: "[string]", list: atomic, doc: "API groups, \"\" for the core group, * for all."}
      nonResourceURLs: {type: "[string]", list: atomic, doc: "Paths, with * at the end for all below; ClusterRoles only."}
      resourceNames: {type: "[string]", list: atomic, doc: Object names; empty for all.}
      resources: {type: "[string]", list: atomic, doc: "Resources and subresources (pods, pods/log), * for all."}
      verbs: {type: "[string]!", list: atomic, doc: "Verbs, * for all."}
  RoleBinding:
    doc: "Grants a role to subjects, in its namespace."
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      roleRef: {type: "RoleRef!", doc: The role. Immutable.}
      subjects: {type: "[Subject]", list: atomic, doc: The subjects that are granted the role.}
  ClusterRoleBinding:
    doc: "Grants a ClusterRole to subjects, in the whole cluster."
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      roleRef: {type: "RoleRef!", doc: The ClusterRole. Immutable.}
      subjects: {type: "[Subject]", list: atomic, doc: The subjects that are granted the role.}
  RoleRef:
    atomic: true
    doc: A role.
    fields:
      apiGroup: {type: "string!", doc: rbac.authorization.k8s.io.}
      kind: {type: "string!", doc: Role or ClusterRole.}
      name: {type: "string!", doc: Name of the role.}
  Subject:
    atomic: true
    doc: "A user, a group or a ServiceAccount."
    fields:
      apiGroup: {type: string, doc: "rbac.authorization.k8s.io for users and groups, empty for ServiceAccounts."}
      kind: {type: "string!", doc: "User, Group or ServiceAccount."}
      name: {type: "string!", doc: "Name of the user, group or ServiceAccount."}
      namespace: {type: string, doc: "The ServiceAccount's namespace."}
