# Keeps a room at its setpoint, with the Devices of devices.yaml. See docs/guide/first-pod.md#a-thermostat.
apiVersion: v1
kind: Pod
metadata:
  name: thermostat
  labels:
    app: thermostat
  annotations:
    kube32.io/tick-interval: 1s
spec:
  nodeName: home # with its Devices, so that it needs no network
  containers:
    - name: thermostat
      image: wasm://thermostat
      securityContext:
        capabilities:
          add: [SERVICE_CALL]
      resources:
        limits:
          memory: 8Ki
---
apiVersion: v1
kind: Service
metadata:
  name: thermostat
spec:
  selector:
    app: thermostat
  ports:
    - port: 80
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: thermostat
spec:
  rules:
    - http:
        paths:
          - path: /thermostat
            pathType: Prefix
            backend:
              service: {name: thermostat, port: {number: 80}}
