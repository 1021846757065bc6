steps:
  - wait: {pin: 15=high}
  - pin: {4: low}
  - wait: {pin: 15=low}
