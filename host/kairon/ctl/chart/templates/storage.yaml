{{- if .Values.storage.enabled }}
{{- $claims := required "storage.enabled needs node.claims" .Values.node.claims }}
{{- include "kairon.workload" (dict "values" .Values "program" "storage" "args" (list "--claims" $claims) "paths" (list $claims)) }}
{{- include "kairon.role" (list "storage" "" (list
  "core persistentvolumeclaims get,list,watch,patch"
  "core persistentvolumes get"
  "snapshot.storage.k8s.io volumesnapshots list,watch,patch"
  "snapshot.storage.k8s.io volumesnapshots/status patch"
)) }}
{{- include "kairon.role" (list "storage" "kairon-system" (list "coordination.k8s.io leases get,create,update")) }}
{{- end }}
{{- if .Values.storage.installSnapshotCRD }}
---
{{- /* Deleting the CRD would delete every snapshot. */}}
{{ .Files.Get "files/storage.yaml" | fromYaml | merge (dict "metadata" (dict "annotations" (dict "helm.sh/resource-policy" "keep"))) | toYaml }}
{{- end }}
