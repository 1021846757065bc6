apiVersion: v1
kind: Pod
metadata:
  name: app
  annotations: {kube32.io/i2c-device: "bus=0,addr=0x20"}
spec:
  containers:
    - name: app
      image: app
      resources: {limits: {esp32.io/gpio-3: "1", esp32.io/gpio-5: "1"}}
---
# The test moves them to its board.
apiVersion: kube32.io/v1
kind: Device
metadata: {name: lamp}
spec: {driver: switch, nodeName: shed, pins: {pin: 6}}
---
apiVersion: kube32.io/v1
kind: Device
metadata: {name: limit}
spec: {driver: number, nodeName: shed, config: {min: -5, step: 0.5}}
