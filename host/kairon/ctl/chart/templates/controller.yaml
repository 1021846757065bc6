{{- if ne .Release.Namespace "kairon-system" }}{{ fail "install Kairon with --namespace kairon-system" }}{{ end }}
{{- if dig "ciliumAttach" "enabled" false .Values.network }}{{ fail "network.ciliumAttach is not supported: Cilium 1.18 removed external workloads" }}{{ end }}
{{- $args := list
  "--health-host=$(POD_IP)"
  "--health-port=8083"
  (print "--max-migrations=" .Values.migration.maxConcurrentCluster)
  (print "--max-migrations-per-node=" .Values.migration.maxConcurrentPerNode)
}}
{{- if not (dig "evacuateCordoned" true .Values.controller) }}{{ fail "controller.evacuateCordoned is not a value of this chart: a cordon always live-migrates machines" }}{{ end }}
{{- with .Values.controller.pauseImage }}{{ $args = append $args (print "--pause-image=" .) }}{{ end }}
{{- if .Values.network.ciliumPolicySync.enabled }}
  {{- $args = append $args "--cilium-policy-sync" }}
  {{- include "kairon.role" (list "controller" "" (list "cilium.io ciliumnetworkpolicies get,create,update,delete")) }}
{{- end }}
{{- include "kairon.workload" (dict "values" .Values "program" "controller" "args" $args "port" 8083) }}
{{- include "kairon.role" (list "controller" "" (list
  "kairon.zyvor.dev machines list,watch,patch,delete"
  "kairon.zyvor.dev machinemigrations list,watch,create,patch,delete"
  "kairon.zyvor.dev machinesnapshots get,list,watch,patch"
  "kairon.zyvor.dev machinesnapshotrestores,machinequotas,machinedisruptionbudgets list,watch"
  "kairon.zyvor.dev machineinstancetypes,migrationpolicies,machinenetworkpolicies list,watch"
  "kairon.zyvor.dev machines/status,machinemigrations/status,machinesnapshots/status,machinenetworkpolicies/status patch"
  "kairon.zyvor.dev machinesnapshotrestores/status,machinequotas/status,machinedisruptionbudgets/status patch"
  "core nodes list,watch"
  "core persistentvolumeclaims get,list,watch,create,patch"
  "core persistentvolumes get"
  "core events create,patch"
  "snapshot.storage.k8s.io volumesnapshots get,list,watch,create"
  "resource.k8s.io resourceclaims get"
)) }}
{{- include "kairon.role" (list "controller" "kairon-system" (list "coordination.k8s.io leases get,list,watch,create,update")) }}
{{- include "kairon.role" (list "controller" "kairon-drain" (list "core pods get,list,create,patch,delete")) }}
