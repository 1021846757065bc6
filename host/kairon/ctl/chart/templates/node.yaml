{{- $node := .Values.node }}
{{- if .Values.migration.stateHostPath }}{{ fail "migration.stateHostPath is not a value of this chart: set node.state to that directory, and migration.stateHostPath to null" }}{{ end }}
{{- $paths := concat (list $node.root $node.claims $node.state) $node.volumePaths }}
{{- $args := list
  "--name=$(NODE_NAME)"
  "--address=$(POD_IP)"
  (print "--root=" $node.root)
  (print "--runtime=" $node.runtime)
  (print "--health-port=" $node.healthPort)
}}
{{- with $node.state }}{{ $args = append $args (print "--state=" .) }}{{ end }}
{{- with $node.claims }}{{ $args = append $args (print "--claims=" .) }}{{ end }}
{{- if .Values.console.enabled }}{{ $args = append $args "--vnc" }}{{ end }}
{{- /* helm upgrade --reuse-values leaves new values unset, and YAML reads an unquoted off as false. */}}
{{- $relay := .Values.relay | default dict }}
{{- if dig "enabled" true $relay }}
  {{- $args = append $args (print "--relay-port=" $node.relayPort) }}
{{- else }}
  {{- if .Values.console.enabled }}{{ fail "console.enabled needs relay.enabled" }}{{ end }}
  {{- $args = append $args "--no-relay" }}
{{- end }}
{{- if not (dig "console" true $relay) }}
  {{- if .Values.console.enabled }}{{ fail "console.enabled needs relay.console" }}{{ end }}
  {{- $args = append $args "--no-console" }}
{{- end }}
{{- $exec := dig "exec" "admins" $relay | toString | replace "false" "off" }}
{{- if not (has $exec (list "users" "admins" "off")) }}{{ fail "relay.exec must be users, admins or off" }}{{ end }}
{{- if ne $exec "admins" }}{{ $args = append $args (print "--exec=" $exec) }}{{ end }}
{{- if not .Values.sandboxes.httpProxy }}{{ $args = append $args "--no-sandbox-proxy" }}{{ end }}
{{- range $node.vfioAllow }}{{ $args = append $args (print "--vfio-allow=" .) }}{{ end }}
{{- range $driver, $socket := $node.thirdPartyCSIDrivers }}
  {{- if not $node.state }}{{ fail "CSI drivers need node.state, in a directory that they mount" }}{{ end }}
  {{- $args = append $args (print "--third-party-csi-driver=" $driver "=" $socket) }}
  {{- $paths = append $paths (dir $socket) }}
{{- end }}
{{- if $node.thirdPartyCSIDrivers }}
  {{- include "kairon.role" (list "node" "" (list
    "storage.k8s.io csidrivers,storageclasses get"
    "storage.k8s.io volumeattachments get,create,delete"
  )) }}
{{- end }}
{{- with $node.thirdPartyCSISecretNamespace }}
  {{- $args = append $args (print "--third-party-csi-secret-namespace=" .) }}
  {{- include "kairon.role" (list "node" . (list "core secrets get")) }}
{{- end }}
{{- include "kairon.workload" (dict "values" .Values "program" "node" "args" $args "paths" $paths "port" $node.healthPort) }}
{{- include "kairon.role" (list "node" "" (list
  "kairon.zyvor.dev machines,machinemigrations get,list,watch,patch"
  "kairon.zyvor.dev machines/status,machinemigrations/status patch"
  "kairon.zyvor.dev machinenetworkpolicies list,watch"
  "core nodes,persistentvolumeclaims get,patch"
  "core persistentvolumes get,list"
  "core events create,patch"
  "snapshot.storage.k8s.io volumesnapshots get"
  "resource.k8s.io resourceclaims get"
  "resource.k8s.io resourceslices list"
)) }}
{{- include "kairon.role" (list "node" "kairon-system" (list
  "coordination.k8s.io leases get,list,create,patch"
  "core secrets get kairon-uefi-key"
)) }}
{{- /* It encrypts UEFI variables in a Machine's status, so an upgrade must keep it for the cold migrations in progress. */}}
{{- $stored := lookup "v1" "Secret" "kairon-system" "kairon-uefi-key" }}
---
apiVersion: v1
kind: Secret
metadata: {name: kairon-uefi-key, namespace: kairon-system}
data: {key: {{ dig "data" "key" (randBytes 32) $stored | quote }}}
