devices:
  air: {driver: sht4x, intervalMs: 1000}
  dew: {driver: dew_point.py, intervalMs: 1000, config: {weight: 0.5}}
