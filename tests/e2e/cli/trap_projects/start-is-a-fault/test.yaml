timeout: 30
setup:
  - plug: dht22:10
steps:
  - device: siren off
  - power-cut
  - wait: {reading: air.temperature_c == 22}
  - wait: {pin: 15=low}
