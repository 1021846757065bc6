timeout: 15
steps:
  - pulse: {pin: 4, count: 600, width: 3ms, every: 16ms}
  - wait: {pin: 15=low}
