# The built-in drivers of Devices. Their modules are in drivers/, compiled from firmware/modules/drivers by `make examples`.
#   address: the default I2C address, if it uses I2C     pins: the names of its pins, all required
#   pin_resource: what it requests for each pin          resource: what else it requests
#   pin_range: the pins that it can use; pin_resource numbers them from 0
#   tick_ms: its longest tick interval, if it keeps `interval_ms` itself and needs ticks in between
#   settings: the variables that it reads from spec.config
#   calibrates: the readings that spec.calibration may name
#   built_in_memory: its own, if it needs more
#   topics: it calls the Devices that its settings name as {NAME.READING}, and subscribes to at most this many of them
drivers:
  aht20: {interval_ms: 5000, address: "0x38", calibrates: [temperature_c, humidity_pct]}
  analog: {interval_ms: 1000, pins: [pin], pin_resource: esp32.io/adc1-channel-, pin_range: [1, 10], settings: [CONFIG_MULTIPLIER],
           calibrates: [voltage_v]}
  bh1750: {interval_ms: 5000, address: "0x23", calibrates: [illuminance_lx]}
  bme280: {interval_ms: 5000, address: "0x76", calibrates: [temperature_c, pressure_hpa, humidity_pct]}
  bme688: {interval_ms: 5000, address: "0x77", settings: [CONFIG_GAS, CONFIG_HEATER_C, CONFIG_HEATER_MS],
           calibrates: [temperature_c, pressure_hpa, humidity_pct, gas_ohms]}
  bmp280: {interval_ms: 5000, address: "0x76", calibrates: [temperature_c, pressure_hpa]}
  button: {interval_ms: 10, pins: [pin], pin_resource: esp32.io/gpio-input-,
           settings: [CONFIG_ACTIVE, CONFIG_CLASS, CONFIG_DEBOUNCE_MS, CONFIG_PULL, CONFIG_REPORT_MS]}
  chip-temp: {interval_ms: 10000, resource: hardware.kube32.io/chip-temp, calibrates: [temperature_c]}
  dht11: {interval_ms: 10000, pins: [pin], calibrates: [temperature_c, humidity_pct]}
  dht22: {interval_ms: 10000, pins: [pin], calibrates: [temperature_c, humidity_pct]}
  ds18b20: {interval_ms: 5000, pins: [pin], calibrates: [temperature_c]}
  light: {interval_ms: 30000, tick_ms: 100, pins: [pin],
          settings: [CONFIG_ACTIVE, CONFIG_BRIGHTNESS_PCT, CONFIG_CURVE, CONFIG_FREQUENCY_HZ, CONFIG_INITIAL, CONFIG_MAX_ON_S,
                     CONFIG_RESTORE]}
  miniscale: {interval_ms: 1000, address: "0x26", calibrates: [weight_g, raw]}
  number: {interval_ms: 30000, tick_ms: 200,
           settings: [CONFIG_INITIAL, CONFIG_MAX, CONFIG_MIN, CONFIG_STEP, CONFIG_UNIT]}
  pulse-meter: {interval_ms: 5000, pins: [pin], pin_resource: esp32.io/gpio-input-,
                settings: [CONFIG_ACTIVE, CONFIG_DEBOUNCE_MS, CONFIG_PULL, CONFIG_PULSES_PER_UNIT, CONFIG_SAVE_S, CONFIG_TIMEOUT_S,
                           CONFIG_UNIT]}
  rfid: {interval_ms: 200, address: "0x28"}
  scd4x: {interval_ms: 10000, address: "0x62", settings: [CONFIG_ALTITUDE_M, CONFIG_SELF_CALIBRATION],
          calibrates: [co2_ppm, temperature_c, humidity_pct]}
  sh1106: &oled {interval_ms: 10000, tick_ms: 250, address: "0x3c", built_in_memory: 6Ki, topics: 8,
                 settings: [CONFIG_CONTRAST, CONFIG_FLIP, CONFIG_HEIGHT,
                            CONFIG_LINE1, CONFIG_LINE2, CONFIG_LINE3, CONFIG_LINE4, CONFIG_LINE5, CONFIG_LINE6, CONFIG_LINE7, CONFIG_LINE8,
                            CONFIG_SIZE1, CONFIG_SIZE2, CONFIG_SIZE3, CONFIG_SIZE4, CONFIG_SIZE5, CONFIG_SIZE6, CONFIG_SIZE7, CONFIG_SIZE8]}
  sht3x: {interval_ms: 5000, address: "0x44", calibrates: [temperature_c, humidity_pct]}
  sht4x: {interval_ms: 5000, address: "0x44", calibrates: [temperature_c, humidity_pct]}
  ssd1306: *oled
  switch: {interval_ms: 30000, tick_ms: 100, pins: [pin], settings: [CONFIG_ACTIVE, CONFIG_INITIAL, CONFIG_MAX_ON_S, CONFIG_RESTORE]}

# For what a driver above leaves out, and for drivers that spec.image brings.
defaults: {interval_ms: 5000, pin_resource: esp32.io/gpio-, memory: 6Ki}
# The default memory limit instead, if the Module has this release's driver.
built_in_memory: 3Ki

# The least and the greatest value of fields of the spec.
ranges:
  intervalMs: [10, 3600000]
  idleSeconds: [10, 86400]
  i2c.bus: [0, 1]
  i2c.sda: [0, 48]
  i2c.scl: [0, 48]
  i2c.mux.channel: [0, 7]

# The longest name of a calibrated reading, and the longest unit.
calibration: {name_bytes: 24, unit_bytes: 15}

# A failed driver pod is replaced after this time, which doubles with each failure.
retry_first_s: 60
retry_max_s: 600

# The first digits of the SHA-256 of released driver modules that have changed since. The control plane upgrades
# such a Module when it creates a driver pod. It never overwrites any other.
released_digests: ["957396bc9b0b56a7", "7ef66a77cc45e6cb", "343c3a4a5031fa0a",
                   "484f4f5a3bc73c20", "f78699c37383294d", "4e033cac17e2092f",
                   "5ed6bc00beee2834", "283c15474ec2c800", "f6bd48ffacd82459", "2dc3f1fef3465b81", "96b1bfc38e728b0f",
                   "08adbb9e4d588f11", "a59149c94dfdd964", "d9935c80014f9324", "7365a340508d0cfc", "904646a85fe4c826",
                   "6c29e7243392e645", "cb984c47ea943800", "d352a18fb8c9e810", "5bcd94162cd91601", "8f74f3a584ca5c96",
                   "4f2d9e937f22af91", "8050f6deeca661ed"]

# The control plane reads a driver's report (GET /) for the Device's health and for /metrics/devices.
reports:
  check_ms: 60000     # between health checks, while the events on the Device's topic show no change
  quiet_ms: 4000      # a driver is checked after this long without an event or a report
  recheck_ms: 1000    # the shortest time between two checks
  timeout_ms: 5000
  max_bytes: 2048
  message_chars: 200  # of the error, and of the wiring, in the status
no_reading: no reading yet  # the error of a driver that is still starting
