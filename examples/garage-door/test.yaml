setup:
  - pin: {4: low, 5: low}  # both doors are shut
  - clock: "12:00"
steps:
  # A button gives its opener one pulse, even while it is held.
  - pin: {6: low}
  - wait: {pin: 15=high}
  - wait: {pin: 15=low}
  - pin: {6: open, 4: open}
  - wait: {reading: left-door.open == true}
  - wait: {reading: right-door.open == false}
  # The warning is for the night only.
  - wait: {pin: 17=low}
  - clock: "21:59:59"
  - wait: {pin: 17=high}
  # After a power cut the warning returns, and no door moves.
  - power-cut
  - wait: {pin: 17=high}
  - wait: {pin: 15=low}
  - wait: {pin: 16=low}
  - pin: {4: low}
  - wait: {pin: 17=low}
  - pin: {7: low}
  - wait: {pin: 16=high}
  - wait: {pin: 16=low}
  # Home Assistant operates each door as a cover.
  - device: left-door open
  - wait: {pin: 15=high}
  - wait: {pin: 15=low}
