{{/* A role for an account: program, namespace ("" for the cluster), rules. A rule is GROUP RESOURCES VERBS [NAME]. */}}
{{- define "kairon.role" }}
{{- $account := printf "kairon-%s" (index . 0) }}
{{- $kind := ternary "ClusterRole" "Role" (empty (index . 1)) }}
{{- $metadata := dict "name" (printf "%s:%s" $account (index . 2 | toJson | sha256sum | trunc 6)) "namespace" (index . 1) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata: {{ toJson $metadata }}
rules:
{{- range index . 2 }}
  {{- $rule := splitList " " . }}
  - apiGroups: [{{ index $rule 0 | replace "core" "" | quote }}]
    resources: {{ index $rule 1 | splitList "," | toJson }}
    verbs: {{ index $rule 2 | splitList "," | toJson }}
    {{- with slice $rule 3 }}
    resourceNames: {{ toJson . }}
    {{- end }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata: {{ toJson $metadata }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: {{ $kind }}, name: {{ quote $metadata.name }}}
subjects: [{kind: ServiceAccount, name: {{ $account }}, namespace: kairon-system}]
{{- end }}

{{/* An account and its workload. `paths` are host directories, mounted at the same place, and `secret` is mounted at /secret. */}}
{{- define "kairon.workload" }}
{{- $name := printf "kairon-%s" .program }}
{{- $own := get .values .program }}
{{- $paths := .paths | default list | compact | uniq }}
{{- $agent := eq .program "node" }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: {{ $name }}, namespace: kairon-system}
---
apiVersion: apps/v1
kind: {{ ternary "DaemonSet" "Deployment" $agent }}
metadata: {name: {{ $name }}, namespace: kairon-system}
spec:
  {{- if hasKey $own "replicas" }}
  replicas: {{ $own.replicas }}
  {{- end }}
  selector: {matchLabels: {app.kubernetes.io/name: {{ $name }}}}
  template:
    metadata: {labels: {app.kubernetes.io/name: {{ $name }}, app.kubernetes.io/part-of: kairon}}
    spec:
      serviceAccountName: {{ $name }}
      imagePullSecrets: {{ toJson .values.imagePullSecrets }}
      {{- if $paths }}
      nodeSelector: {{ toJson .values.node.selector }}
      {{- end }}
      {{- if $agent }}
      hostNetwork: true
      tolerations: [{operator: Exists}]
      {{- end }}
      containers:
        - name: {{ .program }}
          image: {{ required "set image to the one built from Kairon's Containerfile" .values.image | quote }}
          command: [{{ $name }}]
          args: {{ toJson .args }}
          env:
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
          resources: {{ toJson $own.resources }}
          {{- with .port }}
          {{- /* The PodMonitor scrapes the ports named health. */}}
          {{- $port := ternary "https" "health" (eq $.program "ui") }}
          {{- $scheme := ternary "HTTPS" "HTTP" (eq $.program "ui") }}
          ports: [{name: {{ $port }}, containerPort: {{ . }}}]
          livenessProbe: {httpGet: {path: /healthz, port: {{ $port }}, scheme: {{ $scheme }}}, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz, port: {{ $port }}, scheme: {{ $scheme }}}, timeoutSeconds: 5}
          {{- end }}
          securityContext:
            runAsUser: {{ ternary 10032 (int .values.uid) (empty $paths) }}
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            {{- if .secret }}
            - {name: secret, mountPath: /secret, readOnly: true}
            {{- end }}
            {{- range $index, $path := $paths }}
            - {name: host-{{ $index }}, mountPath: {{ quote $path }}, mountPropagation: HostToContainer}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- with .secret }}
        - {name: secret, secret: {secretName: {{ quote . }}}}
        {{- end }}
        {{- range $index, $path := $paths }}
        - {name: host-{{ $index }}, hostPath: {path: {{ quote $path }}, type: Directory}}
        {{- end }}
{{- end }}
