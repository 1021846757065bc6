apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: everywhere
spec:
  selector:
    matchLabels:
      app: everywhere
  template:
    metadata:
      labels:
        app: everywhere
        conformance: NAMESPACE
    spec:
      containers:
        - name: echo
          image: wasm://echo
          resources:
            limits:
              memory: 64Ki
