timeout: 30
steps:
  - device: valve on
  - pulse: {pin: 4, count: 1000, every: 100ms, wait: false}  # 1 L/s
  - wait: {pin: 15=low}
