devices:
  inside:
    driver: sht4x
    i2c: {sda: 8, scl: 9}
    calibration:
      temperature_c: {offset: -0.5}  # the board warms the sensor
  outside: {driver: ds18b20, pins: {pin: 4}}
  display:
    driver: ssd1306
    i2c: {sda: 8, scl: 9}
    config:
      line1: "Inside, {inside.humidity_pct:.0f} % RH"
      line2: "{inside.temperature_c:.1f} °C"
      size2: 2
      line3: Outside
      line4: "{outside.temperature_c:.1f} °C"
      size4: 2
