steps:
  - wait: {log: Turn the knob}
  - encoder: {pins: [5, 6], steps: 12, every: 4ms}
  - wait: {reading: lamp.brightness_pct == 60}
  - encoder: {pins: [5, 6], steps: -3, every: 4ms}
  - wait: {reading: lamp.brightness_pct == 45}
