timeout: 30
setup:
  - plug: bme280
steps:
  - wait: {pin: 15=high}
  - power-cut
  - wait: {pin: 15=high}
  - restart
  - wait: {pin: 15=high}
