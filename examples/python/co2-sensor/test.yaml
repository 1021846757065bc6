setup:
  - uart: {replies: {"ff 01 86 00 00 00 00 00 79": "ff 86 02 60 00 00 00 00 18"}}  # 608 ppm
steps:
  - wait: {reading: air.co2_ppm == 608}
  - wait: {reading: fan.on == false}
  - uart: {replies: {"ff 01 86 00 00 00 00 00 79": "ff 86 05 78 00 00 00 00 fd"}}  # 1400 ppm
  - wait: {pin: 4=high}
  - device: air self-calibration enabled=false
  - uart: {replies: {"ff 01 86 00 00 00 00 00 79": "ff 86 05 78 00 00 00 00 00"}}
  - wait: {log: wrong checksum}
