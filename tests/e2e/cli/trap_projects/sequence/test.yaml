steps:
  - click: bell
  - wait: {pin: 15=high}
  - wait: {pin: 15=low}
