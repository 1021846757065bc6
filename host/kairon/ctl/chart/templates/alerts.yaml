{{- if .Values.alerts.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {name: kairon, namespace: kairon-system}
spec: {{ .Files.Get "files/alerts.yaml" | nindent 2 }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {name: kairon, namespace: kairon-system}
spec:
  selector: {matchLabels: {app.kubernetes.io/part-of: kairon}}
  podMetricsEndpoints: [{port: health, honorLabels: true}]
{{- end }}
