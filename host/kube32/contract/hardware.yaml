# What the firmware's drivers and the simulated board share. Pins belong to boards/*.yaml.

names:
  label_simulator: kube32.io/simulator  # "true" on a Node whose hardware is simulated
  label_i2c_scan: kube32.io/i2c-scan    # the owner's setting for I2C discovery
  label_i2c_prefix: i2c.kube32.io/0x    # with two hex digits: an address that discovery found
  counted_pins: K32_GPIO_PINS           # variable: the pins chosen for `esp32.io/gpio: N`
  counted_channels: K32_ADC_CHANNELS    # variable: the channels chosen for `esp32.io/adc: N`
  device_wiring: DEVICE_WIRING          # variable of a Device's driver: its bus, address and pins, for messages
  device_abi: DEVICE_ABI                # variable of a Device's driver and of a pod with a bus: `abi_level`, for stored modules
  reason_safe_boot: SafeBoot
  reason_test_lease: WaitingForTestRunner
  reason_waiting: HardwareInUse
  reason_refused: CapabilityAdmissionFailed

limits:
  pin_count: 49
  boot_driven_pin: 43        # UART0's output at reset, on which the ROM prints its boot messages
  first_loader_pin: 38       # the ROM's loader drives these pins while a board is identified or flashed
  last_loader_pin: 40
  adc_channels: 10           # channel N is GPIO N + 1
  adc_max: 4095
  adc_full_scale_mv: 3100    # at 12 dB
  battery_empty_mv: 3300
  battery_mv_per_percent: 8
  pwm_outputs: 8
  pwm_timers: 4              # outputs of the same frequency share one
  pwm_min_hz: 10
  pwm_max_hz: 100000
  pwm_max_duty: 65535
  abi_level: 6               # stored modules read it, and it never changes
  timeout_poll_ms: 90        # between a board's checks for k32_gpio_timeout
  test_lease_ms: 10000       # without a renewal for this long, a board stops the pods of `kube32-cli test --port`
  test_settle_ms: 30         # for an input to follow its pull resistor, also with a capacitor of 100 nF
  timeout_max_ms: 2073600000
  pulse_counters: 4          # pins that k32_pulse_count watches at once
  debounce_backlog_us: 3000000  # a reader that lags for longer skips to the current level
  pulse_flood_edges: 5000    # more edges than this within pulse_flood_us stop a counter until it is read
  pulse_flood_us: 100000
  shift_bits: 31             # of one k32_shift_in
  i2c_buses: 2
  i2c_bytes: 16384           # written and read in one transfer; the node copies them, and ESP-IDF counts them in 16 bits
  i2c_transfer_ms: 1000      # of one transfer at the bus's speed; the board's other transfers wait meanwhile
  i2c_short_bytes: 2048      # in each direction; up to here, too slow a transfer times out instead of being invalid
  i2c_timeout_ms: 100        # for each load of the controller's FIFO
  i2c_fifo_bytes: 32
  i2c_probe_timeout_ms: 50
  uart_ports: 3              # port 0 is the console
  uart_buffer_bytes: 256     # of sent data that a simulated board shows
  uart_read_ms: 50
  infrared_outputs: 3        # all strips count as one; the fourth RMT channel is the LED's; 1-Wire and start pulses borrow a free one
  spi_min_hz: 1000
  spi_max_hz: 40000000
  strip_bit_ns: 1250         # twice as long with K32_STRIP_SLOW
  strip_poll_ms: 50          # between a board's checks for strips whose k32_gpio_timeout has passed
  edge_pins: 16              # that one container watches
  edge_queue: 1024           # the default capacity
  edge_queue_small: 256      # on a board without PSRAM
  edge_poll_ms: 5            # between an idle pod's checks for the edges of a simulated pulse train
  key_queue: 16
  text_bytes: 64
  bitmap_side: 1024
  cell_width: 6
  cell_height: 8
  tone_rate: 16000
  tone_max_ms: 2000
  tone_fade_samples: 64
  tone_history: 8
  audio_min_rate: 8000
  audio_max_rate: 48000
  speaker_wait_ms: 2000
  grant_retry_ms: 200
  save_burst: 20             # flash writes of k32_gpio_save that a board makes at once
  save_interval_ms: 5000     # between further ones
  # The kubelet's `hardware` endpoint.
  change_wait_ms: 1000       # of GET with `after`
  input_wait_ms: 1000        # for a pod to read a pin that was set
  key_wait_ms: 10000         # for a pod to make space in the key queue
  input_bytes: 2048          # of a request's body
  part_count: 16
  train_pulses: 100000       # of a train on a simulated pin
  train_period_us: 600000000
  signal_delay_us: 500       # from a request or a trigger to the first edge of a simulated signal
  oled_width: 128
  simulated_battery: 2642    # ADC reading of a battery at 4 V

# The fields of annotations such as `kube32.io/uart-1: tx=17,rx=18`: [minimum, maximum, default]. -1: no default, or the board's.
# With wired=0, a bus has no pins until the pod sets it up.
settings:
  i2c-bus:    {sda: [0, 48, -1], scl: [0, 48, -1], hz: [1000, 1000000, 100000], wired: [0, 1, 1]}
  uart:       {tx: [0, 48, -1], rx: [0, 48, -1], baud: [300, 5000000, 115200], buffer: [256, 16384, 1024], wired: [0, 1, 1]}
  rmt-tx:     {pin: [0, 48, -1], duty: [1, 99, 33], carrier: [10000, 500000, 38000]}   # a carrier may also be 0
  i2c-device: {bus: [0, 1, 0], addr: [8, 119, -1], mux: [112, 119, -1], channel: [0, 7, -1], sda: [0, 48, -1], scl: [0, 48, -1]}

# RGB565 on the screen, 0xRRGGBB on the LED.
colors:
  text: 0xFFFF
  title: 0x0339
  ready: 0x07E0
  not_ready: 0xFD20
  led_ready: 0x000800
  led_not_ready: 0x100600

# The Cardputer's 14 by 4 keys. \0 gives no code.
keyboard:
  columns: 14
  fn_key: 28
  shift_key: 29
  plain:   "`1234567890-=\b\tqwertyuiop[]\\\0\0asdfghjkl;'\n\0\0\0zxcvbnm,./ "
  shifted: "~!@#$%^&*()_+\b\tQWERTYUIOP{}|\0\0ASDFGHJKL:\"\n\0\0\0ZXCVBNM<>? "
  with_fn: {"`": "\e", ";": U, ".": D, ",": L, "/": R}
  arrows: UDLR   # the codes of with_fn that k32_key_event reports as K32_KEY_UP and its successors
  modifiers: {Shift: 29, Fn: 28, Ctrl: 42, Opt: 43, Alt: 44}
  prefix: 0x80   # in the body of POST hardware/keys: this plus modifier bits holds those modifiers for the next code
  named: {Enter: "\n", Backspace: "\b", Tab: "\t", Space: " ", Esc: "\e", Up: U, Down: D, Left: L, Right: R}

# Simulated parts, in the format of `kube32-cli board NODE plug FILE`.
parts:
  pahub: {model: pca9548a, address: 0x70}
  bme688:
    model: bme688
    address: 0x77
    # Chip and variant IDs, and a calibration (T1, T2, P1, H1, H2) under which the data sheet's formulas are linear.
    registers: {0xD0: [0x61], 0xF0: [1], 0xE9: [0x90, 0x65], 0x8A: [0, 0x64], 0x8E: [0x7C, 0x92], 0xE1: [0x40, 0, 0x32]}
    values:
      temperature_c: {register: 0x22, bytes: 3, scale: 52428.8, offset: 6656008, min: -40, max: 85, value: 22}
      pressure_hpa: {register: 0x1F, bytes: 3, scale: -9600, offset: 16777224, min: 300, max: 1100, value: 1013}
      humidity_pct: {register: 0x25, bytes: 2, scale: 256, offset: 12800, min: 0, max: 100, value: 45}
  miniscale:
    model: miniscale
    address: 0x26
    registers: {0x20: [1], 0xFE: [4]}   # the button is not pressed; firmware version
    values:   # the weight is the load before taring; the LED's values follow what a pod writes
      weight_g: {register: 0x60, bytes: 4, scale: 100, min: 0, max: 5000}
      led_r: {register: 0x30, min: 0, max: 255}
      led_g: {register: 0x31, min: 0, max: 255}
      led_b: {register: 0x32, min: 0, max: 255}
  rfid: {model: mfrc522, address: 0x28}
  # The models below encode their values themselves. With `corrupt: 1`, a reply does not match its checksum.
  aht20:
    model: aht20
    address: 0x38
    values:
      temperature_c: &temperature {min: -40, max: 85, value: 22}
      humidity_pct: &humidity {min: 0, max: 100, value: 45}
      corrupt: &corrupt {min: 0, max: 1}
  bh1750: {model: bh1750, address: 0x23, values: {illuminance_lx: {min: 0, max: 100000, value: 300}}}
  bme280:
    model: bme280
    address: 0x76
    # The chip ID, the calibration of the example in the BMP280's data sheet, and a typical one for humidity.
    registers:
      0xD0: [0x60]
      0x88: &calibration [0x70, 0x6B, 0x43, 0x67, 0x18, 0xFC, 0x7D, 0x8E, 0x43, 0xD6, 0xD0, 0x0B,
                          0x27, 0x0B, 0x8C, 0x00, 0xF9, 0xFF, 0x8C, 0x3C, 0xF8, 0xC6, 0x70, 0x17]
      0xA1: [75]
      0xE1: [0x6A, 0x01, 0, 0x13, 0x29, 0x03, 30]
    values: {temperature_c: *temperature, pressure_hpa: &pressure {min: 300, max: 1100, value: 1013}, humidity_pct: *humidity}
  bmp280:
    model: bmp280
    address: 0x76
    registers: {0xD0: [0x58], 0x88: *calibration}
    values: {temperature_c: *temperature, pressure_hpa: *pressure}
  dht11: {model: dht11, pin: 1, values: {temperature_c: {min: -20, max: 60, value: 22}, humidity_pct: {min: 5, max: 95, value: 45}, corrupt: *corrupt}}
  dht22: {model: dht22, pin: 1, values: {temperature_c: {min: -40, max: 80, value: 22}, humidity_pct: *humidity, corrupt: *corrupt}}
  ds18b20: {model: ds18b20, pin: 1, values: {temperature_c: {min: -55, max: 125, value: 22}, corrupt: *corrupt}}
  hx711: {model: hx711, pin: 1, values: {weight_g: {min: -20000, max: 20000}}}   # on its data pin
  scd4x:
    model: scd4x
    address: 0x62
    values: {co2_ppm: {min: 0, max: 40000, value: 600}, temperature_c: {min: -10, max: 60, value: 22}, humidity_pct: *humidity, corrupt: *corrupt}
  sh1106: {model: sh1106, address: 0x3C, values: &panel {height: {min: 32, max: 64, value: 64}}}   # above 32 means 64
  sht3x: {model: sht3x, address: 0x44, values: &sht {temperature_c: {min: -40, max: 125, value: 22}, humidity_pct: *humidity, corrupt: *corrupt}}
  sht4x: {model: sht4x, address: 0x44, values: *sht}
  ssd1306: {model: ssd1306, address: 0x3C, values: *panel}

# Glyphs of 5 by 7 pixels for the codes 32 to 126: seven rows in hex, from the top. Bit 4 is the left pixel.
font: >-
  00000000000000 04040404040004 0a0a0a00000000 0a0a1f0a1f0a0a 040f140e051e04 19190204081313 0c12140815120d 04040400000000
  02040808080402 08040202020408 0004150e150400 0004041f040400 000000000c0408 0000001f000000 00000000000c0c 01010204081010
  0e11131519110e 040c040404040e 0e11010608101f 1e01010e01011e 02060a121f0202 1f101e0101110e 0e10101e11110e 1f010204040404
  0e11110e11110e 0e11110f01010e 000c0c000c0c00 000c0c000c0408 02040810080402 00001f001f0000 08040201020408 0e110102040004
  0e11171517100e 0e11111f111111 1e11111e11111e 0e11101010110e 1e11111111111e 1f10101e10101f 1f10101e101010 0e11101311110f
  1111111f111111 0e04040404040e 0101010111110e 11121418141211 1010101010101f 111b1515111111 11191513111111 0e11111111110e
  1e11111e101010 0e11111115120d 1e11111e121111 0e11100e01110e 1f040404040404 1111111111110e 111111110a0a04 11111115151b11
  11110a040a1111 11110a04040404 1f01020408101f 0e08080808080e 10100804020101 0e02020202020e 040a1100000000 0000000000001f
  08040000000000 00000e010f110f 10101e1111111e 00000f1010100f 01010f1111110f 00000e111f100e 06081e08080808 00000f110f010e
  10101e11111111 04000c0404040e 0200060202120c 101012141c1211 0c040404040406 00001a15151515 00001e11111111 00000e1111110e
  00001e11111e10 00000f11110f01 00001619101010 00000f100e011e 08081e08080806 0000111111110f 00001111110a04 0000111115150a
  0000110a040a11 000011110f010e 00001f0204081f 03040408040403 04040404040404 18040402040418 00000815020000

# The same for the codes 160 to 255 of Latin-1. The firmware's own text does not use them.
font_latin1: >-
  00000000000000 04000404040404 040f1414140f04 0609081e08081f 00110e0a0e1100 110a041f041f04 04040400040404 0f100e110e011e
  0a000000000000 0e11171517110e 0e120e001e0000 00050a140a0500 0000001f010100 0000000e000000 0e111d1b1d1b0e 1f000000000000
  0c12120c000000 04041f0404001f 0c0204080e0000 0c0204020c0000 02040000000000 00001111191610 0f1d1d0d050505 00000004000000
  0000000000040c 040c04040e0000 0c120c001e0000 00140a050a1400 10101005050701 10101601020407 180c1805050701 0400040810110e
  08040e111f1111 02040e111f1111 040a0e111f1111 0d120e111f1111 11040a111f1111 0e0a0e111f1111 0f14141f141417 0f1010100f040c
  08041f101e101f 02041f101e101f 040a1f101e101f 0a001f101e101f 08040e0404040e 02040e0404040e 040a0e0404040e 0a000e0404040e
  0e09091d09090e 0d121119151311 08041f1111111f 02041f1111111f 040a1f1111111f 0d121f1111111f 110e111111110e 00000a040a0000
  0d121315190916 0804111111110e 0204111111110e 040a111111110e 1100111111110e 0204110a040404 101e1111111e10 0c121214121116
  08040e010f110f 02040e010f110f 040a0e010f110f 0d120e010f110f 0a000e010f110f 0e0a0e010f110f 00001a051f141b 000f10100f040c
  08040e111f100e 02040e111f100e 040a0e111f100e 0a000e111f100e 08040c0404040e 02040c0404040e 040a0c0404040e 0a000c0404040e
  0a040a010f110e 0d121e11111111 08040e1111110e 02040e1111110e 040a0e1111110e 0d120e1111110e 0a000e1111110e 0004001f000400
  00000d12150916 0804111111110f 0204111111110f 040a111111110f 0a00111111110f 020411110f010e 10101e111e1010 0a0011110f010e
