devices:
  soil:
    driver: analog
    pins: {pin: 4}
    calibration:
      # The voltages in dry air and in water.
      voltage_v: {from: [2.8, 1.2], to: [0, 100], name: moisture_pct, unit: "%"}
  air: {driver: dht11, pins: {pin: 5}, intervalMs: 5000}
  thirsty: {driver: switch, pins: {pin: 17}}
