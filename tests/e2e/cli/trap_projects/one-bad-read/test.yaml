timeout: 12
setup:
  - plug: sht3x
steps:
  - set: {sht3x: {humidity_pct: 80}}
  - wait: {pin: 15=high}
  - sleep: 10s
  - sleep: 10s
  - wait: {pin: 15=low}
  - set: {sht3x: {corrupt: 1}}
  - sleep: 1500ms
  - set: {sht3x: {corrupt: 0}}
  - sleep: 3s
  - wait: {pin: 15=low}
