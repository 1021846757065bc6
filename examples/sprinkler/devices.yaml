devices:
  # The driver closes a valve after 20 minutes, even if the rules have stopped.
  # For a relay board that switches on a low level, add `active: low` to each config.
  lawn: {driver: switch, pins: {pin: 15}, config: {max-on-s: 1200}}
  beds: {driver: switch, pins: {pin: 16}, config: {max-on-s: 1200}}
  pots: {driver: switch, pins: {pin: 17}, config: {max-on-s: 1200}}
  hedge: {driver: switch, pins: {pin: 18}, config: {max-on-s: 1200}}
  lawn-button: {driver: button, pins: {pin: 4}}
  beds-button: {driver: button, pins: {pin: 5}}
  pots-button: {driver: button, pins: {pin: 6}}
  hedge-button: {driver: button, pins: {pin: 7}}
