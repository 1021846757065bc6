steps:
  - wait: {reading: dose.value == 0}
