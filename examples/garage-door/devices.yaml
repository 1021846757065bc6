devices:
  left-door: {driver: cover, pins: {pin: 4}, config: {opener: left-opener, pulse-ms: 1000, travel-s: 20}}
  right-door: {driver: cover, pins: {pin: 5}, config: {opener: right-opener, pulse-ms: 1000, travel-s: 20}}
  left-button: {driver: button, pins: {pin: 6}}
  right-button: {driver: button, pins: {pin: 7}}
  # The driver ends each pulse, whoever has started it.
  # For a relay board that switches on a low level, add `active: low` to each config.
  left-opener: {driver: switch, pins: {pin: 15}, config: {max-on-s: 1}}
  right-opener: {driver: switch, pins: {pin: 16}, config: {max-on-s: 1}}
  warning: {driver: switch, pins: {pin: 17}}
