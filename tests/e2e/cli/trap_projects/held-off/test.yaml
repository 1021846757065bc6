timeout: 25
steps:
  - pin: {4: low}
  - wait: {pin: 15=low}
  - device: pump on
  - wait: {pin: 15=low}
