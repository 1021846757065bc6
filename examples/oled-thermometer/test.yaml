setup:
  - plug: ssd1306
  - plug: sht4x
  - plug: "ds18b20:4"
  - set: {sht4x: {temperature_c: 22, humidity_pct: 40}, ds18b20: {temperature_c: -3.5}}
steps:
  - wait: {text: "Inside, 40 % RH"}
  - wait: {text: 21.5 °C}
  - wait: {text: -3.5 °C}
  - screenshot: display.png  # saved in build/test
  - unplug: ds18b20
  - wait: {text: "-- °C"}
  - plug: ds18b20
  - set: {ds18b20: {temperature_c: 8}}
  - power-cut
  - wait: {text: 21.5 °C}
  - wait: {text: 8.0 °C}
