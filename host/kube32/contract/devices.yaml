# The built-in drivers of Devices. Their modules are in drivers/, compiled from firmware/modules/drivers by `make examples`.
# The C description, the rules' catalog and docs/reference/drivers.md are generated from these entries.
#   about: what it is for
#   address: the default I2C address, if it uses I2C     pins: the names of its pins, all required
#   pin_resource: what it requests for each pin          resource: what else it requests
#   pin_range: the pins that it can use; pin_resource numbers them from 0
#   tick_ms: its longest tick interval, if it keeps `interval_ms` itself and needs ticks in between
#   built_in_memory: its own, if it needs more
#   needs: the `amount` of each counted peripheral that it takes without a request. Drivers share it if they have the
#     same `shared` name, or the same value of the setting `shared_by`.
#   topics: it calls other Devices, and subscribes to at most this many that its settings name as {NAME.READING}
#   yields_to_image: with spec.image, its name is an own driver's. A new driver needs this: users may have taken the name.
#   readings: the unit of each reading, as in GET /describe
#   readings_by: a setting of the type choice, and the readings that replace those above for some of its values
#   unit_by: the setting that gives the unit of its reading
#   calibration: whether spec.calibration may name its readings
#   actions: the members of each action, as in GET /describe
#   entities: its declarations, as in GET /describe (entities.yaml)
#   config: its settings. Each has a `doc`, and a `type`:
#     int, number: from `min` (default 0) to `max`     choice: one `of` a list, whose first is the default     bool, text
drivers:
  aht20:
    about: An AHT20, AHT21 or DHT20
    interval_ms: 5000
    address: "0x38"
    readings: &climate {temperature_c: C, humidity_pct: "%RH"}
    calibration: true
  analog:
    about: The voltage on a pin, as the mean of 16 samples
    interval_ms: 1000
    pins: [pin]
    pin_resource: esp32.io/adc1-channel-
    pin_range: [1, 10]
    readings: {voltage_v: V}
    calibration: true
    config:
      multiplier: {type: number, default: 1, min: 0.001, max: 1000, doc: The ratio of a voltage divider}
  bh1750:
    about: A BH1750 light sensor
    interval_ms: 5000
    address: "0x23"
    readings: {illuminance_lx: lx}
    calibration: true
  bme280:
    about: A BME280
    interval_ms: 5000
    address: "0x76"
    readings: {temperature_c: C, pressure_hpa: hPa, humidity_pct: "%RH"}
    calibration: true
  bme688:
    about: A BME688, whose gas reading appears once the heater is stable
    interval_ms: 5000
    address: "0x77"
    readings: {temperature_c: C, pressure_hpa: hPa, humidity_pct: "%RH", gas_ohms: ohm}
    calibration: true
    config:
      gas: {type: bool, default: true, doc: Whether it heats the gas sensor}
      heater-c: {type: int, default: 300, max: 400, doc: The heater's temperature}
      heater-ms: {type: int, default: 100, max: 500, doc: How long it heats for each reading}
  bmp280:
    about: A BMP280
    interval_ms: 5000
    address: "0x76"
    readings: {temperature_c: C, pressure_hpa: hPa}
    calibration: true
  button:
    about: A push button, a contact or a detector
    interval_ms: 10
    pins: [pin]
    pin_resource: esp32.io/gpio-input-
    needs: {debounced_inputs: {amount: 1}}
    readings: {pressed: bool, presses: count}
    readings_by:
      class:
        - {values: [door, garage_door, window, opening], readings: {open: bool}}
        - {values: [motion, occupancy, moisture, smoke, gas, vibration, tamper, problem], readings: {detected: bool}}
    config:
      active: {type: choice, of: [low, high], doc: The level while it is pressed}
      class: {type: choice, doc: Its device class in Home Assistant,
              of: [none, door, garage_door, window, opening, motion, occupancy, moisture, smoke, gas, vibration, tamper, problem]}
      debounce-ms: {type: int, default: 30, max: 500, doc: How long a level must last}
      pull: &pull {type: choice, of: [up, down, none], doc: The chip's resistor on the pin}
      report-ms: {type: int, default: 60000, max: 86400000, doc: "How often it repeats an unchanged state; 0 is never"}
  chip-temp:
    about: The temperature of the ESP32's die
    interval_ms: 10000
    resource: hardware.kube32.io/chip-temp
    readings: {temperature_c: C}
    calibration: true
  cover:
    yields_to_image: true
    about: A garage door or gate, from its contact and the switch that pulses its opener
    interval_ms: 50
    pins: [pin]
    pin_resource: esp32.io/gpio-input-
    topics: 0
    readings: {state: text, open: bool}
    actions:
      open: {}
      close: {}
    config:
      active: {type: choice, of: [low, high], doc: The level while it is closed}
      class: {type: choice, of: [garage, gate, door], doc: Its device class in Home Assistant}
      opener: {type: text, doc: The name of the switch; required}
      pull: *pull
      pulse-ms: {type: int, default: 500, min: 1, max: 10000, doc: The length of a pulse}
      travel-s: {type: int, default: 20, max: 600, doc: How long it takes to open or close}
  dht11:
    about: A DHT11, read at most every 2 s
    interval_ms: 10000
    pins: [pin]
    needs: {rmt_channels: {amount: 1, shared: sensors}}
    readings: *climate
    calibration: true
  dht22:
    about: A DHT22 or AM2302, read at most every 2 s
    interval_ms: 10000
    pins: [pin]
    needs: {rmt_channels: {amount: 1, shared: sensors}}
    readings: *climate
    calibration: true
  ds18b20:
    about: A DS18B20, read at most every 0.8 s
    interval_ms: 5000
    pins: [pin]
    needs: {rmt_channels: {amount: 1, shared: sensors}}
    readings: {temperature_c: C}
    calibration: true
  flag:
    about: A switch without a pin, kept through power cuts
    interval_ms: 30000
    tick_ms: 200
    readings: {"on": bool}
    actions: &switch_actions
      set: {"on": bool, for_s: s}
      toggle: {}
    config:
      class: &output_class {type: choice, of: [switch, light, valve, fan], doc: What Home Assistant shows it as}
      initial: {type: bool, default: false, doc: Its state until the first change}
  hx711:
    yields_to_image: true
    about: A load cell on channel A of an HX711, as the median of three conversions
    interval_ms: 1000
    pins: [clock, data]
    built_in_memory: 4Ki
    readings: {weight_g: g, raw: adc, tare_raw: adc}
    calibration: true
    actions:
      tare: {}
      preset: {tare_raw: number}
  light:
    about: A dimmable light on a PWM output
    interval_ms: 30000
    tick_ms: 100
    pins: [pin]
    needs: {pwm_outputs: {amount: 1}, pwm_timers: {amount: 1, shared_by: frequency-hz}}
    readings: {"on": bool, brightness_pct: "%"}
    actions:
      set: {"on": bool, brightness_pct: 0-100, for_s: s, over_s: s}
      toggle: {}
    config:
      active: &output_active {type: choice, of: [high, low], doc: The level while it is on}
      brightness-pct: {type: int, default: 100, max: 100, doc: Its brightness at the start}
      curve: {type: choice, of: [square, linear], doc: How the duty cycle follows the brightness}
      frequency-hz: {type: int, default: 1000, min: 10, max: 100000, doc: The PWM frequency}
      initial: &output_initial {type: bool, default: false, doc: Whether it starts on}
      max-on-s: &max_on {type: number, min: 0.001, max: 604800, doc: It turns off this long after the last "on"}
      restore: &restore {type: bool, default: false, doc: Whether it keeps its state through a restart}
  miniscale:
    about: An M5Stack Mini Scales unit
    interval_ms: 1000
    address: "0x26"
    readings: {weight_g: g, raw: adc}
    calibration: true
    actions:
      tare: {}
      led: {r: 0-255, g: 0-255, b: 0-255}
  number:
    about: A setpoint, kept through power cuts
    interval_ms: 30000
    tick_ms: 200
    readings: {value: ""}
    unit_by: unit
    actions:
      set: {value: number}
      add: {value: number}
    config:
      initial: {type: number, min: -1000000, max: 1000000, doc: "Its value until the first change; by default `min`"}
      max: {type: number, default: 100, min: -1000000, max: 1000000, doc: The greatest value}
      min: {type: number, default: 0, min: -1000000, max: 1000000, doc: The least value}
      step: {type: number, default: 1, min: 0.001, max: 1000000, doc: Values are rounded to this}
      unit: {type: text, doc: Up to 15 bytes}
  pulse-meter:
    about: An electricity, water or gas meter with a pulse output
    interval_ms: 5000
    pins: [pin]
    pin_resource: esp32.io/gpio-input-
    needs: {pulse_counters: {amount: 1}}
    readings: {power_w: W, energy_kwh: kWh}
    readings_by:
      unit:
        - {values: [L], readings: {flow_lpm: L/min, volume_l: L}}
        - {values: [m3], readings: {flow_m3h: m³/h, volume_m3: m³}}
        - {values: [count], readings: {rate_per_min: 1/min, total: count}}
    actions:
      reset: {total: number}
    config:
      active: {type: choice, of: [low, high], doc: The level of a pulse}
      class: {type: choice, of: [water, gas], doc: What Home Assistant takes a volume for}
      debounce-ms: {type: number, default: 1, min: 0.001, max: 1000, doc: Shorter pulses and gaps are ignored}
      initial: {type: number, default: 0, max: 1000000000000, doc: The total before the first pulse}
      pull: *pull
      pulses-per-unit: {type: number, min: 0.001, max: 1000000, doc: "By default 1000 for kWh, and otherwise 1"}
      save-s: {type: number, default: 60, min: 0.001, max: 86400, doc: How often it saves the total}
      timeout-s: {type: number, default: 300, min: 0.001, max: 86400, doc: The rate is 0 after this long without a pulse}
      unit: {type: choice, of: [kWh, L, m3, count], doc: The unit of the total}
  rfid:
    about: An MFRC522 or M5Stack RFID 2 reader
    interval_ms: 200
    address: "0x28"
    readings: {tag: uid, present: bool}
  scd4x:
    about: An SCD40 or SCD41, read at most every 5 s
    interval_ms: 10000
    address: "0x62"
    readings: {co2_ppm: ppm, temperature_c: C, humidity_pct: "%RH"}
    calibration: true
    config:
      altitude-m: {type: int, default: 0, max: 3000, doc: The height above sea level}
      self-calibration: {type: bool, default: true, doc: Whether it assumes fresh air once a week}
  sh1106: &oled
    about: An OLED display with 128 columns
    interval_ms: 10000
    tick_ms: 250
    address: "0x3c"
    built_in_memory: 6Ki
    topics: 8
    readings: {message: bool}
    actions:
      show: {text: string, size: 1-4, for_s: s}
    config:
      contrast: {type: int, default: 127, max: 255, doc: The brightness}
      flip: {type: bool, default: false, doc: Rotates the picture by 180 degrees}
      height: {type: choice, of: ["64", "32"], doc: The number of pixel rows}
      line1: &line {type: text, doc: The text and fields of that line}
      line2: *line
      line3: *line
      line4: *line
      line5: *line
      line6: *line
      line7: *line
      line8: *line
      size1: &size {type: choice, of: ["1", "2", "3", "4"], doc: The magnification of that line}
      size2: *size
      size3: *size
      size4: *size
      size5: *size
      size6: *size
      size7: *size
      size8: *size
      utc-offsets: {type: text, doc: The project's time zone as a table. `deploy` writes it}
  sht3x:
    about: An SHT30, SHT31 or SHT35
    interval_ms: 5000
    address: "0x44"
    readings: *climate
    calibration: true
  sht4x:
    about: An SHT40, SHT41 or SHT45
    interval_ms: 5000
    address: "0x44"
    readings: *climate
    calibration: true
  ssd1306: *oled
  strip:
    yields_to_image: true
    about: A WS2812 or SK6812 LED strip, as one color light
    interval_ms: 30000
    tick_ms: 100
    pins: [pin]
    resource: esp32.io/strip
    built_in_memory: 7Ki
    readings: {"on": bool, brightness_pct: "%", color: text}
    entities: {"on": {type: light}}
    actions:
      set: {"on": bool, brightness_pct: 0-100, color: string, for_s: s, over_s: s}
      toggle: {}
    config:
      brightness-pct: {type: int, default: 100, max: 100, doc: Its brightness at the start}
      color: {type: int, default: 0xFFFFFF, max: 0xFFFFFF, doc: "Its color at the start, such as `\"#ff8000\"` or 0xff8000"}
      curve: {type: choice, of: [square, linear], doc: How the LEDs follow the brightness}
      initial: *output_initial
      max-on-s: *max_on
      order: {type: choice, of: [grb, rgb, brg, rbg, gbr, bgr, grbw, rgbw], doc: The bytes of a pixel}
      pixels: {type: int, default: 60, min: 1, max: 1024, doc: Its length}
      restore: *restore
  switch:
    about: A relay or another output
    interval_ms: 30000
    tick_ms: 100
    pins: [pin]
    readings: {"on": bool}
    actions: *switch_actions
    config:
      active: *output_active
      class: *output_class
      initial: *output_initial
      max-on-s: *max_on
      restore: *restore
  thermostat:
    yields_to_image: true
    about: Shows the sensor, setpoint and output of a thermostat's rules as one climate entity
    interval_ms: 10000
    tick_ms: 250
    built_in_memory: 4Ki
    topics: 4
    readings: {mode: text, target_c: C, temperature_c: C, activity: text}
    actions:
      set: {mode: string, target_c: number}
    config:
      enabled: {type: text, doc: "The flag that the mode `off` clears, such as `\"{heating.on}\"`"}
      max: {type: number, default: 30, min: -100, max: 1000, doc: The greatest target}
      min: {type: number, default: 5, min: -100, max: 1000, doc: The least target}
      mode: {type: choice, of: [heat, cool], doc: What the output does}
      output: {type: text, doc: "Such as `\"{heater.on}\"`"}
      step: {type: number, default: 0.5, min: 0.001, max: 100, doc: The step of the target}
      target: {type: text, doc: "The number, such as `\"{setpoint.value}\"`; required"}
      temperature: {type: text, doc: "Such as `\"{air.temperature_c}\"`"}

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
  uart.port: [1, 2]
  uart.tx: [0, 48]
  uart.rx: [0, 48]
  uart.baud: [300, 5000000]

# The ESP32-S3 samples these pins at reset (esptool's "Boot Mode Selection" and "set-flash-voltage").
strapping_pins:
  "0": the firmware does not start while it is low at reset
  "45": the flash may get too low a voltage while it is high at reset
  "46": the board cannot be flashed while it is high at reset

# The longest name of a calibrated reading, and the longest unit.
calibration: {name_bytes: 24, unit_bytes: 15}

# A failed driver pod is replaced after this time, which doubles with each failure.
retry_first_s: 60
retry_max_s: 600

# The digits of a driver's SHA-256 that its Module's label kube32.io/built-in has.
built_in_digits: 11
# The built-in drivers whose stored Modules lack that label. A migration adds it. This list never changes.
unlabeled_digests: [
  "957396bc9b0", "7ef66a77cc4", "343c3a4a503", "484f4f5a3bc", "f78699c3738", "4e033cac17e", "5ed6bc00bee",
  "283c15474ec", "f6bd48ffacd", "2dc3f1fef34", "96b1bfc38e7", "08adbb9e4d5", "a59149c94df", "d9935c80014",
  "7365a340508", "904646a85fe", "6c29e724339", "cb984c47ea9", "d352a18fb8c", "5bcd94162cd", "8f74f3a584c",
  "4f2d9e937f2", "8050f6deeca", "09b072142ed", "0e1f671cfbe", "2900fa3469d", "460b98022ff", "4b214406272",
  "5e7f9a77878", "6d6a94fff47", "7b0f2d699c8", "80ae2319679", "826c95c6fb5", "96c2f282283", "a231444f130",
  "a9a5f00bd9b", "c1b195b0b03", "c2cb5d73097", "c6582263e94", "e223ff43a0e", "f0801b19e27", "f9787a8126c",
  "fb4d5d2a786", "fe1568e2c4b", "73bef613679", "03e40510bd2", "510e418d1e3", "5d7a2e8c071", "5f608c06a3c",
  "63f1bb35c70", "710d750d122", "97ac8a35e4d", "9e69ac8be17", "a5bc487a5c3", "cadaf444a02", "d15364addf4",
  "d4506739cc4", "db562e71faf", "ea4c4972f96", "fa2ac6d3957", "516a32f5987", "609a26566e9", "24982e59dc5",
  "75d20c596ac", "917fcf5650b", "2e0eec15a1e", "2d6e102f957", "c48ff108d3d", "4b0b4e156cc", "ed0fe2a334b",
  "dd774b56a7f", "4cf304a794b", "a6bf133ebce", "cd3efdd43ed", "8322e96c22c", "ca831e408eb", "f62b8db55e8",
  "42361cafdb6", "1303ce848b7", "9d0ca01ef92", "f23270c4b0f", "fd3ce71d999", "0b7e35cdc1c", "4ed9e19f50e",
  "5dface28fc2", "4d50108115a", "bcaf81a6db4", "1b241e84df7", "55e34a0f6dc", "d8874de2f97", "d9496d36e8f",
  "2b8ff6cb875", "61b65d9b5b9", "a535cb22c7e", "0643c051f44", "73284b4f003", "d764560100f", "04e8d196510",
  "3f93f53a479", "cc8a0cca1d2", "6f84c136e7a", "d4771ab8e46", "e73798327df", "9d400284968", "0b6b00e2807",
  "596f27fdcdb", "9dbf9e1b4d5", "71e4f932359", "2618fbff90a", "15248f62e92", "199a7f5075e", "d354f990b87",
  "45ce06b56a8", "8c21293bb9a", "d223db6ba2d", "0d6c8bc5b57", "e9bab3a5d78", "33769b3045d", "63812a8ed7b",
  "0162fbf4323", "167007819b5", "e1636859085", "ddf3525ab44", "68632421622", "c8c2b5a672b"]

# The condition of a Device whose built-in driver runs another module than its next pod would.
outdated_condition: DriverOutdated

# Before the pod of a user's driver is deleted with its Device or leaves its node, its outputs are turned off.
removal:
  block: {action: block, rule: its removal}
  switched: [switch, valve, light, fan]  # the entities that `set` turns off with false
  doors: [door, garage, gate]            # the classes of covers whose `stop` may be the pulse that also starts them
  resting: [open, closed, stopped]       # the states of a cover that does not move
  retry_ms: 1000
  failing_ms: 3000        # how long an "off" that the driver cannot carry out is repeated
  unresponsive_ms: 30000  # the same without a response; longer than it takes to declare the node lost

# The control plane reads a driver's report (GET /) for the Device's health and for /metrics/devices.
reports:
  check_ms: 60000     # between health checks, while the events on the Device's topic show no change; not for a built-in driver on the control plane's node
  quiet_ms: 4000      # a driver is checked after this long without an event or a report, unless it is built in and on the control plane's node
  recheck_ms: 1000    # the shortest time between two checks
  timeout_ms: 5000
  pause_ms: 2000      # of all checks of a node after a timeout; it doubles with each further timeout in a row
  pause_max_ms: 16000
  max_bytes: 4096
  sdk_bytes: 2048     # the buffer of the SDK's wrappers, which is on a pod's stack
  message_chars: 200  # of the error, and of the wiring, in the status
no_reading: no reading yet  # the error of a driver that is still starting
