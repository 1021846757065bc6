# Limits each node agent's writes to the objects of its node, on Kubernetes 1.30 and later.
# kube32/api/rbac/kairon_agents.py has the same rules, and tests/unit/kairon/agent_rights.py checks both.
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicy
  metadata: {name: kairon-agent}
  spec:
    matchConstraints:
      resourceRules:
        - apiGroups: ["", coordination.k8s.io, storage.k8s.io, kairon.zyvor.dev]
          apiVersions: ["*"]
          operations: [CREATE, UPDATE, DELETE]
          resources:
            - events
            - leases
            - machinemigrations
            - machinemigrations/status
            - machines
            - machines/status
            - nodes
            - nodes/status
            - persistentvolumeclaims
            - volumeattachments
    matchConditions:
      - name: agent
        expression: (request.userInfo.username + "-").startsWith("system:serviceaccount:kairon-system:kairon-node-")
    variables:
      # The chart's agents share the account kairon-node, and the API server writes each pod's node into its token.
      - name: node
        expression: >-
          request.userInfo.username == "system:serviceaccount:kairon-system:kairon-node"
          ? request.userInfo.?extra[?"authentication.kubernetes.io/node-name"].orValue([""])[0]
          : request.userInfo.username.substring(size("system:serviceaccount:kairon-system:kairon-node-"))
      - {name: kind, expression: request.kind.kind}
      - {name: isStatus, expression: 'request.?subResource.orValue("") == "status"'}
      - {name: old, expression: "oldObject == null ? dyn({}) : dyn(oldObject)"}
      - {name: new, expression: "object == null ? dyn(oldObject) : dyn(object)"}
      - {name: name, expression: 'variables.new.metadata.?name.orValue("")'}
      - {name: oldSpec, expression: "variables.old.?spec.orValue({})"}
      - {name: newSpec, expression: "variables.new.?spec.orValue({})"}
      - {name: oldStatus, expression: "variables.old.?status.orValue({})"}
      - {name: newStatus, expression: "variables.new.?status.orValue({})"}
      - {name: oldLabels, expression: "variables.old.?metadata.?labels.orValue({})"}
      - {name: newLabels, expression: "variables.new.metadata.?labels.orValue({})"}
      - {name: oldAnnotations, expression: "variables.old.?metadata.?annotations.orValue({})"}
      - {name: newAnnotations, expression: "variables.new.metadata.?annotations.orValue({})"}
      - {name: oldFinalizers, expression: "variables.old.?metadata.?finalizers.orValue([])"}
      - {name: newFinalizers, expression: "variables.new.metadata.?finalizers.orValue([])"}
      # Each of the next five variables lists the keys that the request adds, changes or removes.
      - name: spec
        expression: >-
          variables.oldSpec.filter(k, !(k in variables.newSpec))
          + variables.newSpec.filter(k, !(k in variables.oldSpec) || variables.oldSpec[k] != variables.newSpec[k])
      - name: status
        expression: >-
          variables.oldStatus.filter(k, !(k in variables.newStatus))
          + variables.newStatus.filter(k, !(k in variables.oldStatus) || variables.oldStatus[k] != variables.newStatus[k])
      - name: labels
        expression: >-
          variables.oldLabels.filter(k, !(k in variables.newLabels))
          + variables.newLabels.filter(k, !(k in variables.oldLabels) || variables.oldLabels[k] != variables.newLabels[k])
      - name: annotations
        expression: >-
          variables.oldAnnotations.filter(k, !(k in variables.newAnnotations))
          + variables.newAnnotations.filter(k,
          !(k in variables.oldAnnotations) || variables.oldAnnotations[k] != variables.newAnnotations[k])
      - name: finalizers
        expression: >-
          variables.oldFinalizers.filter(k, !(k in variables.newFinalizers))
          + variables.newFinalizers.filter(k, !(k in variables.oldFinalizers))
    validations:
      - message: the token of a Kairon agent must be bound to a pod or to a node
        reason: Forbidden
        expression: variables.node != ""
      - message: a Kairon agent may change no owner references, and only its own finalizers
        reason: Forbidden
        expression: >-
          variables.old.?metadata.?ownerReferences.orValue([]) == variables.new.metadata.?ownerReferences.orValue([])
          && variables.finalizers.all(k, [string(variables.kind), string(k)] in [
          ["Machine", "kairon.zyvor.dev/runtime-cleanup"],
          ["MachineMigration", "kairon.zyvor.dev/transfer-cleanup"],
          ["PersistentVolumeClaim", "kairon.zyvor.dev/disk-in-use"]])
      - message: a Kairon agent may only register its own Node and report its state
        reason: Forbidden
        expression: >-
          variables.kind != "Node" || variables.name == variables.node
          && variables.spec.all(k, k == "taints")
          && variables.oldSpec.?taints.orValue([]).all(taint, taint in variables.newSpec.?taints.orValue([]))
          && !variables.labels.exists(k, k.contains("node-restriction.kubernetes.io/"))
      - message: a Kairon agent may write only the Leases of its own node
        reason: Forbidden
        expression: >-
          variables.kind != "Lease" || [string(request.namespace), string(variables.name)] in [
          ["kairon-system", "kairon-node-" + string(variables.node)],
          ["kairon-system", "kairon-name-" + string(variables.node)],
          ["kube-node-lease", string(variables.node)]]
      - message: a Kairon agent may write only the Events of its own node
        reason: Forbidden
        expression: >-
          variables.kind != "Event" || variables.new.?reportingInstance.orValue("") == variables.node
          && variables.old.?reportingInstance.orValue(oldObject == null ? variables.node : "") == variables.node
      - message: a Kairon agent may only report on the Machines of its own node, and hand them over
        reason: Forbidden
        expression: >-
          variables.kind != "Machine" || variables.isStatus || variables.oldSpec.?nodeName.orValue("") == variables.node
          && variables.spec.all(k, k == "nodeName")
          && variables.labels.all(k, k == "kairon.zyvor.dev/assigned-node")
          && variables.annotations.all(k, k == "kairon.zyvor.dev/quiesce-status" || !(k in variables.newAnnotations)
          && (k.startsWith("kairon.zyvor.dev/ticket") || k in ["kairon.zyvor.dev/adopt-only", "kairon.zyvor.dev/discard-disk"]))
      # The node that a Machine has left reports that its copy is gone.
      - message: a Kairon agent may only report on the Machines of its own node, and hand them over
        reason: Forbidden
        expression: >-
          variables.kind != "Machine" || !variables.isStatus || variables.oldSpec.?nodeName.orValue("") == variables.node
          || variables.oldStatus.?nodeName.orValue("") == variables.node
          && variables.status.all(k, k == "runtimeID") && variables.newStatus.?runtimeID.orValue("") == ""
      - message: a Kairon agent may only report on the live migrations that its own node is sending
        reason: Forbidden
        expression: >-
          variables.kind != "MachineMigration" || variables.oldStatus.?sourceNode.orValue("") == variables.node
          && size(variables.spec + variables.labels + variables.annotations) == 0
          && (size(variables.status) == 0 || variables.oldStatus.?phase.orValue("") in ["Starting", "Running", "NeedsRecovery"])
          && !variables.status.exists(k, k in ["sourceNode", "targetNode", "targetCpuSet", "machineUID", "vcpus", "memoryMiB"])
      # A policy cannot read Machines, so the controller lists each node's volumes in the ClusterRole kairon-volumes.
      - message: a Kairon agent may only mark the PVCs of its own node's Machines, as kairon-controller lists them
        reason: Forbidden
        expression: >-
          variables.kind != "PersistentVolumeClaim" || size(variables.labels) == 0
          && variables.spec.all(k, k == "volumeName"
          && variables.newSpec.?volumeName.orValue("") == "kairon-file-" + string(variables.new.metadata.uid))
          && variables.annotations.all(k, k in ["kairon.zyvor.dev/disk-made-by", "kairon.zyvor.dev/used-by",
          "kairon.zyvor.dev/volume-first-node", "volume.kubernetes.io/selected-node"])
          && authorizer.group("kairon.zyvor.dev").resource("volumes")
          .name(variables.node + "/" + request.namespace + "/" + string(variables.name)).check("use").allowed()
      - message: a Kairon agent may attach only the volumes of its own node's Machines, as kairon-controller lists them
        reason: Forbidden
        expression: >-
          variables.kind != "VolumeAttachment" || variables.newSpec.nodeName == variables.node
          && variables.name.startsWith("kairon-")
          && (object == null || authorizer.group("kairon.zyvor.dev").resource("volumes")
          .name(variables.node + "/" + string(variables.newSpec.source.?persistentVolumeName.orValue("")))
          .check("use").allowed())
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicyBinding
  metadata: {name: kairon-agent}
  spec: {policyName: kairon-agent, validationActions: [Deny]}
# The controller writes this role's rules. The manifest has none, so that an upgrade keeps them.
- apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRole
  metadata: {name: kairon-volumes}
- apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRoleBinding
  metadata: {name: kairon-volumes}
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: kairon-volumes}
  subjects: [{apiGroup: rbac.authorization.k8s.io, kind: Group, name: "system:serviceaccounts:kairon-system"}]
# Kubernetes lets an account grant only the verbs that it has.
- apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRole
  metadata: {name: kairon-volume-grants}
  rules:
    - {apiGroups: [rbac.authorization.k8s.io], resources: [clusterroles], resourceNames: [kairon-volumes], verbs: [get, patch]}
    - {apiGroups: [kairon.zyvor.dev], resources: [volumes], verbs: [use]}
- apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRoleBinding
  metadata: {name: kairon-volume-grants}
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: kairon-volume-grants}
  subjects:
    - {kind: ServiceAccount, name: kairon, namespace: kairon-system}
    - {kind: ServiceAccount, name: kairon-controller, namespace: kairon-system}
