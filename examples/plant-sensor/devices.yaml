devices:
  soil:
    driver: analog
    pins: {pin: 4}
    intervalMs: 10000
    calibration:
      # The voltages in dry air and in water. Outside `valid`, the probe counts as disconnected.
      voltage_v: {from: [2.8, 1.2], to: [0, 100], name: moisture_pct, unit: "%", valid: [0.5, 3.1]}
  air: {driver: dht11, pins: {pin: 5}, intervalMs: 10000}
  thirsty: {driver: switch, pins: {pin: 17}}
