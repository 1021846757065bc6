timeout: 15
setup:
  - clock: unset
steps:
  - click: feed
  - click: feed
  - wait: {pin: 15=high}
