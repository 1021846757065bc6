timeout: 15
setup:
  - plug: bme280
  - pin: {4: low}
steps:
  - wait: {pin: 15=low}
  - unplug: bme280
  - sleep: 5s
  - wait: {pin: 15=low}
