setup:
  - clock: 2027-06-01 05:59:30  # a Tuesday, which has no cycle
steps:
  - stays: {pin: 8=low, for: 1m}
  # A button opens its zone, and closes any other. The pump follows.
  - click: lawn-button
  - wait: {pin: 15=high}
  - wait: {pin: 8=high}
  - click: beds-button
  - wait: {pin: 16=high}
  - wait: {pin: 15=low}
  - click: pots-button
  - wait: {pin: 17=high}
  - wait: {pin: 16=low}
  # A power cut closes the valve, and it stays closed.
  - power-cut
  - stays: {pin: 17=low, for: 10s}
  - wait: {pin: 8=low}
  # The buttons and the schedule need no control plane.
  - stop-control-plane
  - click: hedge-button
  - wait: {pin: 18=high}
  - clock: 2027-06-02 05:59:50
  - wait: {pin: 15=high}
  - wait: {pin: 18=low}
  - start-control-plane
  # The stop button ends the cycle.
  - click: stop-button
  - wait: {log: "cycle: stopped by stop"}
  - wait: {pin: 15=low}
  - wait: {pin: 8=low}
  # Friday's cycle waters each zone in turn. Each `wait` ends within 30 s.
  - clock: 2027-06-04 05:59:50
  - wait: {pin: 15=high}
  - stays: {pin: 15=high, for: 14m50s}
  - wait: {pin: 16=high}
  - stays: {pin: 16=high, for: 9m50s}
  - wait: {pin: 17=high}
  - stays: {pin: 17=high, for: 2m50s}
  - wait: {pin: 18=high}
  - stays: {reading: pump.on == true, for: 9m50s}
  - wait: {pin: 18=low}
  - wait: {pin: 8=low}
  # A valve that was opened by hand closes after 20 minutes.
  - click: lawn-button
  - stays: {pin: 15=high, for: 19m50s}
  - wait: {pin: 15=low}
  - wait: {pin: 8=low}
