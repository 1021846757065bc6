files: [index.html]
devices:
  # The chip's own thermometer needs no wiring. Any sensor with the reading temperature_c can replace it.
  air: {driver: chip-temp, intervalMs: 1000}
