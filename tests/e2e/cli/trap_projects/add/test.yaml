timeout: 15
steps:
  - click: up
  - wait: {reading: level.value == 100}
