steps:
  - wait: {reading: gas.volume_m3 == 0}
  - wait: {reading: tank.level_l <= 1000}
