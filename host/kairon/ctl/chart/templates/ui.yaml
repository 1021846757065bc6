{{- /* helm upgrade --reuse-values leaves new values unset. */}}
{{- $ui := .Values.ui | default dict }}
{{- if $ui.enabled }}
{{- $args := list "--listen=:8443" }}
{{- if $ui.tlsSecret }}{{ $args = concat $args (list "--tls-cert=/secret/tls.crt" "--tls-key=/secret/tls.key") }}{{ end }}
{{- if $ui.consoles }}{{ $args = append $args "--consoles" }}{{ end }}
{{- /* Its account has no role: every request carries the token of a user. */}}
{{- include "kairon.workload" (dict "values" .Values "program" "ui" "args" $args "port" 8443 "secret" $ui.tlsSecret) }}
---
apiVersion: v1
kind: Service
metadata: {name: kairon-ui, namespace: kairon-system}
spec:
  type: {{ $ui.serviceType | default "ClusterIP" }}
  selector: {app.kubernetes.io/name: kairon-ui}
  ports: [{name: https, port: 443, targetPort: 8443, appProtocol: https}]
{{- end }}
