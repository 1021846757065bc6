# The roles that every cluster has, and who holds them: Kubernetes' own (what a small cluster serves of them) and
# Kube32's. Where role objects are offered they are made at the start when missing, with the label
# kubernetes.io/bootstrapping: rbac-defaults; elsewhere the same rules hold for the groups without objects.
# `labels` "aggregate-to: [edit]" stands for rbac.authorization.k8s.io/aggregate-to-edit: "true", `aggregates` for an
# aggregationRule that selects it.
cluster_roles:
  cluster-admin:
    rules:
      - {apiGroups: ["*"], resources: ["*"], verbs: ["*"]}
      - {nonResourceURLs: ["*"], verbs: ["*"]}

  admin:
    aggregates: admin
  edit:
    aggregates: edit
    aggregate_to: [admin]
  view:
    aggregates: view
    aggregate_to: [edit]

  system:aggregate-to-admin:
    aggregate_to: [admin]
    rules:
      - {apiGroups: [authorization.k8s.io], resources: [localsubjectaccessreviews], verbs: [create]}
      - apiGroups: [rbac.authorization.k8s.io]
        resources: [rolebindings, roles]
        verbs: [create, delete, deletecollection, get, list, patch, update, watch]

  system:aggregate-to-edit:
    aggregate_to: [edit]
    rules:
      - apiGroups: [""]
        resources: [pods/attach, pods/exec, pods/portforward, pods/proxy, secrets, services/proxy]
        verbs: [get, list, watch]
      - {apiGroups: [""], resources: [serviceaccounts], verbs: [impersonate]}
      - apiGroups: [""]
        resources: [pods, pods/attach, pods/exec, pods/portforward, pods/proxy]
        verbs: [create, delete, deletecollection, patch, update]
      - {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
      - apiGroups: [""]
        resources: [configmaps, events, persistentvolumeclaims, secrets, serviceaccounts, services, services/proxy]
        verbs: [create, delete, deletecollection, patch, update]
      - {apiGroups: [""], resources: [serviceaccounts/token], verbs: [create]}
      - apiGroups: [apps]
        resources: [daemonsets, deployments, deployments/rollback, deployments/scale, replicasets, replicasets/scale]
        verbs: [create, delete, deletecollection, patch, update]
      - {apiGroups: [batch], resources: [jobs], verbs: [create, delete, deletecollection, patch, update]}
      - {apiGroups: [networking.k8s.io], resources: [ingresses, networkpolicies], verbs: [create, delete, deletecollection, patch, update]}
      - {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [create, delete, deletecollection, patch, update]}
      - apiGroups: [coordination.k8s.io]
        resources: [leases]
        verbs: [create, delete, deletecollection, get, list, patch, update, watch]

  system:aggregate-to-view:
    aggregate_to: [view]
    rules:
      - apiGroups: [""]
        resources:
          - configmaps
          - endpoints
          - persistentvolumeclaims
          - persistentvolumeclaims/status
          - pods
          - replicationcontrollers
          - replicationcontrollers/scale
          - replicationcontrollers/status
          - serviceaccounts
          - services
          - services/status
        verbs: [get, list, watch]
      - apiGroups: [""]
        resources: [bindings, events, namespaces/status, pods/log, pods/status]
        verbs: [get, list, watch]
      - {apiGroups: [""], resources: [namespaces], verbs: [get, list, watch]}
      - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [get, list, watch]}
      - apiGroups: [apps]
        resources:
          - daemonsets
          - daemonsets/status
          - deployments
          - deployments/scale
          - deployments/status
          - replicasets
          - replicasets/scale
          - replicasets/status
        verbs: [get, list, watch]
      - {apiGroups: [batch], resources: [jobs, jobs/status], verbs: [get, list, watch]}
      - {apiGroups: [networking.k8s.io], resources: [ingresses, ingresses/status, networkpolicies], verbs: [get, list, watch]}
      - apiGroups: [policy]
        resources: [poddisruptionbudgets, poddisruptionbudgets/status]
        verbs: [get, list, watch]
      - {apiGroups: [metrics.k8s.io], resources: [nodes, pods], verbs: [get, list, watch]}

  # Kube32's own kinds. Nodes are no secret of a cluster this small: `kubectl get`, `describe` and `top nodes` work for
  # `view` where it is bound in the whole cluster. A Checkpoint's data is a pod's memory, Secrets included: not for view.
  kube32:aggregate-to-edit:
    aggregate_to: [edit]
    rules:
      - apiGroups: [kube32.io]
        resources: [checkpoints, devices, modules]
        verbs: [create, delete, deletecollection, patch, update]
      - {apiGroups: [kube32.io], resources: [checkpoints/data, modules/data], verbs: [get, update]}
      - {apiGroups: [kube32.io], resources: [topics], verbs: [create]}
  kube32:aggregate-to-view:
    aggregate_to: [view]
    rules:
      - {apiGroups: [""], resources: [nodes], verbs: [get, list, watch]}
      - {apiGroups: [networking.k8s.io], resources: [ingressclasses], verbs: [get, list, watch]}
      - {apiGroups: [storage.k8s.io], resources: [storageclasses], verbs: [get, list, watch]}
      - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, watch]}  # describe node shows one
      - apiGroups: [kube32.io]
        resources: [checkpoints, checkpoints/status, devices, devices/status, modules, modules/status]
        verbs: [get, list, watch]
      - {apiGroups: [kube32.io], resources: [devices/readings], verbs: [get]}

  system:discovery:
    rules:
      - nonResourceURLs:
          - /api
          - /api/*
          - /apis
          - /apis/*
          - /healthz
          - /livez
          - /openapi
          - /openapi/*
          - /readyz
          - /version
          - /version/
        verbs: [get]
  system:public-info-viewer:
    rules:
      - {nonResourceURLs: [/cacerts, /healthz, /livez, /readyz, /version, /version/], verbs: [get]}
  system:monitoring:
    rules:
      - {nonResourceURLs: [/metrics, /metrics/devices, /metrics/slis, /livez, /livez/*, /readyz, /readyz/*, /healthz, /healthz/*], verbs: [get]}
  system:basic-user:
    rules:
      - {apiGroups: [authorization.k8s.io], resources: [selfsubjectaccessreviews, selfsubjectrulesreviews], verbs: [create]}
      - {apiGroups: [authentication.k8s.io], resources: [selfsubjectreviews], verbs: [create]}
  system:service-account-issuer-discovery:
    rules:
      - {nonResourceURLs: [/.well-known/openid-configuration, /.well-known/openid-configuration/, /openid/v1/jwks, /openid/v1/jwks/], verbs: [get]}
  system:auth-delegator:
    rules:
      - {apiGroups: [authentication.k8s.io], resources: [tokenreviews], verbs: [create]}
      - {apiGroups: [authorization.k8s.io], resources: [subjectaccessreviews], verbs: [create]}

# Name of the ClusterRoleBinding: its ClusterRole and the groups that hold it.
cluster_role_bindings:
  cluster-admin:                           {role: cluster-admin, groups: ["system:masters"]}
  kube32:monitoring:                       {role: "system:monitoring", groups: ["kube32:monitoring"]}
  kube32:view:                             {role: view, groups: ["kube32:view"]}
  system:discovery:                        {role: "system:discovery", groups: ["system:authenticated"]}
  system:basic-user:                       {role: "system:basic-user", groups: ["system:authenticated"]}
  system:monitoring:                       {role: "system:monitoring", groups: ["system:monitoring"]}
  system:service-account-issuer-discovery: {role: "system:service-account-issuer-discovery", groups: ["system:serviceaccounts"]}
  system:public-info-viewer:
    role: system:public-info-viewer
    groups: [system:authenticated, system:unauthenticated]
