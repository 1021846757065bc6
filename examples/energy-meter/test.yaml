steps:
  - wait: {reading: meter.energy_kwh == 0}
  # One watt-hour every half second is 7,200 W.
  - pulse: {pin: 4, count: 16, width: 5ms, every: 500ms, wait: false}
  - wait: {reading: meter.power_w == 7200}
  - wait: {pin: 17=high}
  - device: limit 8000
  - wait: {pin: 17=low}
  - wait: {reading: meter.energy_kwh == 0.016}
  - power-cut
  - wait: {reading: meter.energy_kwh == 0.016}
  - wait: {reading: limit.value == 8000}
  - pulse: {pin: 4, count: 4}
  - wait: {reading: meter.energy_kwh == 0.020}
  # The warning ends 200 W below the limit: not at 7,200 W, but at 6,000 W.
  - device: limit 7000
  - pulse: {pin: 4, count: 200, every: 500ms, wait: false}
  - wait: {pin: 17=high}
  - device: limit 7300
  - stays: {pin: 17=high, for: 20s}
  - pulse: {pin: 4, count: 100, every: 600ms, wait: false}
  - wait: {pin: 17=low}
  # Turned off by hand, it returns after an hour.
  - pulse: {pin: 4, count: 10000, every: 400ms, wait: false}
  - wait: {pin: 17=high}
  - device: warning off
  - stays: {pin: 17=low, for: 59m50s}
  - wait: {pin: 17=high}
