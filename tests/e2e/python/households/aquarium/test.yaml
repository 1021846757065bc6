hardware: devkit
secrets: {PAGE_PASSWORD: for-the-test}
setup:
  - clock: 2027-06-02 12:00
  - peer: {address: nas.example:2003}
steps:
  - set: {water: {temperature_c: 23}}
  - wait: {pin: 15=high}
  - wait: {pin: 16=high}
  - wait: {reading: white.brightness_pct == 80}
  - wait: {peer: {address: nas.example:2003, received: "tank.water 23.00", format: text}}
  - clock: 2027-06-02 17:59:59
  - wait: {pin: 16=low}
  - wait: {pin: 17=high}
  - wait: {pin: 17=low}
  - wait: {reading: white.on == false}
  - device: moon 5% over 1s
  - wait: {reading: moon.brightness_pct == 5}
  - power-cut
  - request: {path: /log.csv, contains: "23.00", compare: false}
  - wait: {pin: 16=high}
  - set: {leak: {detected: true}}
  - wait: {pin: 16=low}
