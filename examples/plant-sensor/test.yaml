setup:
  - plug: "dht11:5"
  - set: {dht11: {temperature_c: 24, humidity_pct: 55}, adc: {3: 2642}}  # channel 3 is GPIO 4; 2642 is 2.0 V
steps:
  - wait: {reading: soil.moisture_pct == 50}
  - wait: {reading: air.temperature_c == 24}
  - wait: {reading: air.humidity_pct == 55}
  - wait: {pin: 17=low}
  - set: {adc: {3: 3276}}  # 2.48 V
  - wait: {reading: soil.moisture_pct == 20}
  - wait: {pin: 17=high}
  - set: {adc: {3: 2642}}
  - wait: {pin: 17=low}
  - device: threshold 60
  - wait: {pin: 17=high}
  - power-cut
  - wait: {reading: threshold.value == 60}
  - wait: {reading: soil.moisture_pct == 50}
  - wait: {pin: 17=high}
  # The light goes out only 5 points above the threshold.
  - device: threshold 45
  - stays: {pin: 17=high, for: 1m}
  # Turned off by hand, it returns after three hours.
  - device: threshold 60
  - device: thirsty off
  - stays: {pin: 17=low, for: 2h59m50s}
  - wait: {pin: 17=high}
  # A disconnected probe is not taken for dry soil.
  - set: {adc: {3: 0}}
  - wait: {pin: 17=low}
