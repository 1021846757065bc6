timeout: 25
setup:
  - clock: "23:00"
steps:
  - pin: {4: low}
  - wait: {reading: lamp.brightness_pct == 100}
  - pin: {4: open}
  - wait: {reading: lamp.brightness_pct == 10}
