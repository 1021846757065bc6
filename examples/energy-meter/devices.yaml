devices:
  meter:
    driver: pulse-meter
    pins: {pin: 4}
    intervalMs: 2000
    config: {unit: kWh, pulses-per-unit: 1000, initial: 0}
  warning: {driver: switch, pins: {pin: 17}}
