# An alternative to pod.yaml: kube32-cli rules apply examples/thermostat/thermostat.yaml
numbers:
  setpoint: {min: 5, max: 30, step: 0.5, initial: 20, unit: C}
rules:
- when: air.temperature_c < setpoint - 0.5
  until: air.temperature_c > setpoint + 0.5
  then: heater on without limit
  override: 1h
