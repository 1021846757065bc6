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
