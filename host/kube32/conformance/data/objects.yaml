# A valid object of each stored kind, without its type and name. None of them starts a container.
Pod:
  spec: &pod
    nodeSelector: {example.com/nowhere: "true"}
    containers:
      - name: main
        image: wasm://conformance-absent
        ports: [{name: http, containerPort: 80}]
        env: [{name: A, value: "1"}]
        resources: {limits: {memory: 64Ki, cpu: "0.5"}}
        readinessProbe: {httpGet: {port: http}}
        volumeMounts: [{name: data, mountPath: /data}]
    volumes: [{name: data, emptyDir: {}}]
Node:
  spec: {unschedulable: true}
Namespace: {}
Event:
  involvedObject: {kind: Pod, name: sample, namespace: NAMESPACE}
  reason: Tested
  message: A message
  type: Normal
  source: {component: conformance}
ConfigMap:
  data: {plain: text, escaped: "\"\\\n\t\x01 é € \U0001F600 <&>"}
  binaryData: {bytes: AAH/}
Secret:
  data: {first: b25l}
  stringData: {second: two}
Lease:
  spec: {holderIdentity: sample, leaseDurationSeconds: 10, renewTime: "2001-02-03T04:05:06.000007Z"}
Module:
  spec: {description: A module without data}
Checkpoint:
  metadata: {labels: {kube32.io/trigger: import}}
  spec: {podName: sample}
Service:
  spec:
    selector: {app: sample}
    ports: [{name: http, port: 80}]
ServiceAccount:
  automountServiceAccountToken: false
PersistentVolumeClaim:
  spec:
    accessModes: [ReadWriteOnce]
    resources: {requests: {storage: 1024Ki}}
Deployment:
  spec:
    replicas: 0
    selector: &selector {matchLabels: {app: sample}}
    template: &template
      metadata: {labels: {app: sample}}
      spec: *pod
DaemonSet:
  spec: {selector: *selector, template: *template}
Job:
  spec:
    suspend: true
    template:
      spec:
        restartPolicy: Never
        containers: [{name: main, image: "wasm://conformance-absent"}]
Ingress:
  spec:
    rules:
      - host: conformance.invalid
        http:
          paths: [{path: /, pathType: Prefix, backend: {service: {name: sample, port: {number: 80}}}}]
IngressClass:
  spec: {controller: example.com/conformance}
PodDisruptionBudget:
  spec: {selector: *selector, minAvailable: 50%}
Device:
  spec: {driver: bme688, image: "wasm://conformance-absent", nodeSelector: {example.com/nowhere: "true"}}
NetworkPolicy:
  spec:
    podSelector: *selector
    egress: [{to: [{ipBlock: {cidr: 192.0.2.0/24, except: [192.0.2.0/28]}}, {podSelector: {}}], ports: [{port: 80, endPort: 90}]}]
