# A sensor and a relay on the node `home`, for pod.yaml or for the rules in thermostat.yaml.
apiVersion: kube32.io/v1
kind: Device
metadata:
  name: air
spec:
  driver: bme688
  nodeName: home
  intervalMs: 1000
  config: {gas: false} # the gas sensor's heater would raise the temperature
---
apiVersion: kube32.io/v1
kind: Device
metadata:
  name: heater
spec:
  driver: switch
  nodeName: home
  pins: {pin: 4}
  config: {max-on-s: 60} # off a minute after the last "on"
