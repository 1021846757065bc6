setup:
  - plug: sht4x
  - set: {sht4x: {temperature_c: 20, humidity_pct: 50}}
steps:
  - wait: {reading: dew.dew_point_c == 9.3}
  - set: {sht4x: {humidity_pct: 98}}
  - wait: {reading: dew.dew_point_c == 19.7}
  - wait: {reading: dew.condensing == true}
