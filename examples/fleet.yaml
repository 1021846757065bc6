# For a Kubernetes cluster with Kube32 sites: counters spread over the sites, behind a Service.
#   kube32-cli push examples/counter/counter.wasm --to oci://registry.example.com/team/counter:1
apiVersion: apps/v1
kind: Deployment
metadata: {name: counter}
spec:
  replicas: 2
  selector: {matchLabels: {app: counter}}
  template:
    metadata: {labels: {app: counter}}
    spec:
      runtimeClassName: kube32
      topologySpreadConstraints:
        - topologyKey: kube32.io/site
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector: {matchLabels: {app: counter}}
      containers:
        - name: counter
          image: oci://registry.example.com/team/counter:1
          resources:
            limits: {memory: 64Ki, hardware.kube32.io/ipc: "1"}
---
apiVersion: v1
kind: Service
metadata: {name: counter}
spec:
  selector: {app: counter}
  ports: [{name: http, port: 80}]
