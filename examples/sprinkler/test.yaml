setup:
  - clock: 2027-06-01 12:00  # a Tuesday
steps:
  - click: beds-button
  - wait: {pin: 16=high}
  - wait: {pin: 8=high}
  # Another zone closes the first.
  - click: pots-button
  - wait: {pin: 17=high}
  - wait: {pin: 16=low}
  # A power cut closes the valve, and it stays closed.
  - power-cut
  - sleep: 1s
  - wait: {pin: 17=low}
  - wait: {pin: 8=low}
  # The buttons and the schedule need no control plane.
  - stop-control-plane
  - click: hedge-button
  - wait: {pin: 18=high}
  - clock: 2027-06-02 05:59:59
  - wait: {pin: 15=high}
  - wait: {pin: 18=low}
  - start-control-plane
  - wait: {reading: lawn.on == true}
  # The stop button ends the cycle, and the pump follows the valve.
  - click: stop-button
  - wait: {log: "cycle: stopped by stop"}
  - wait: {pin: 15=low}
  - wait: {pin: 8=low}
