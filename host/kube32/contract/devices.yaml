# The built-in drivers of Devices. Their modules are in drivers/, compiled from examples/drivers by `make examples`.
#   address: the default I2C address, if it uses I2C     pins: the names of its pins, all required
#   pin_resource: what it requests for each pin          resource: what else it requests
#   settings: the variables that it reads from spec.config
drivers:
  bme688: {interval_ms: 5000, address: "0x77", settings: [CONFIG_GAS, CONFIG_HEATER_C, CONFIG_HEATER_MS]}
  button: {interval_ms: 50, pins: [pin], pin_resource: esp32.io/gpio-input-,
           settings: [CONFIG_ACTIVE, CONFIG_DEBOUNCE_MS, CONFIG_PULL, CONFIG_REPORT_MS]}
  chip-temp: {interval_ms: 10000, resource: hardware.kube32.io/chip-temp}
  miniscale: {interval_ms: 1000, address: "0x26"}
  rfid: {interval_ms: 200, address: "0x28"}
  switch: {interval_ms: 30000, pins: [pin], settings: [CONFIG_ACTIVE, CONFIG_INITIAL]}

# For what a driver above leaves out, and for drivers that spec.image brings.
defaults: {interval_ms: 5000, pin_resource: esp32.io/gpio-, memory: 6Ki}

# The least and the greatest value of fields of the spec.
ranges:
  intervalMs: [50, 3600000]
  idleSeconds: [10, 86400]
  i2c.bus: [0, 1]
  i2c.mux.channel: [0, 7]

# A failed driver pod is replaced after this time, which doubles with each failure.
retry_first_s: 60
retry_max_s: 600
