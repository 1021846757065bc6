apiVersion: v1
kind: Pod
metadata:
  name: app
  annotations: {kube32.io/connect: "db.example:5432", kube32.io/tick-interval: 100ms}
spec:
  containers:
    - name: app
      image: app
      ports: [{containerPort: 7, hostPort: 7, protocol: UDP}]
      securityContext: {capabilities: {add: [SOCKETS]}}
      resources: {limits: {kube32.io/sockets: "3", kube32.io/tls-sessions: "1"}}
