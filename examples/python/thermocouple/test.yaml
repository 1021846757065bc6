setup:
  - spi: {cs: 10, replies: {"": "0c 88"}}
steps:
  - wait: {reading: kiln.temperature_c == 100.25}
  - spi: {cs: 10, replies: {"": "00 04"}}
  - wait: {log: not connected}
