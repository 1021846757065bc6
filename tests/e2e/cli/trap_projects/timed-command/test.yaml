steps:
  - wait: {pin: 15=high}
  - click: bell
  - sleep: 4s
  - wait: {pin: 15=high}
