setup:
  - pin: {4: low, 5: low}  # both doors are shut
  - clock: "12:00"
steps:
  # A button gives its opener one pulse, even while it is held.
  - pin: {6: low}
  - wait: {pin: 15=high}
  - stays: {pin: 15=high, for: 900ms}
  - wait: {pin: 15=low}
  - stays: {pin: 15=low, for: 10s}
  - pin: {6: open, 4: open}
  - wait: {reading: left-door.open == true}
  - wait: {reading: right-door.open == false}
  # The warning is for the night only.
  - clock: "21:59:00"
  - stays: {pin: 17=low, for: 55s}
  - wait: {pin: 17=high}
  # After a power cut the warning returns, and no door moves.
  - power-cut
  - wait: {pin: 17=high}
  - stays: {pin: 15=low, for: 5s}
  - stays: {pin: 16=low, for: 5s}
  # Turned off by hand, it returns after an hour. It ends in the morning, or when the doors are shut.
  - clock: "04:55"
  - device: warning off
  - stays: {pin: 17=low, for: 59m50s}
  - wait: {pin: 17=high}
  - stays: {pin: 17=high, for: 4m50s}
  - wait: {pin: 17=low}
  - clock: "23:00"
  - wait: {pin: 17=high}
  - pin: {4: low}
  - wait: {pin: 17=low}
  - pin: {5: open}
  - wait: {pin: 17=high}
  - pin: {7: low}
  - wait: {pin: 16=high}
  - wait: {pin: 16=low}
  # Home Assistant operates each door as a cover.
  - device: left-door open
  - wait: {pin: 15=high}
  - wait: {pin: 15=low}
