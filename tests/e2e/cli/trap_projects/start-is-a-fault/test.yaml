# It has no power cut, because a test connects its parts again only after the node has started.
timeout: 30
setup:
  - plug: dht22:10
steps:
  - wait: {reading: air.temperature_c == 22}
  - sleep: 2s
  - wait: {pin: 15=low}
