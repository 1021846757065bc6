hardware: cardputer-adv  # has free pins besides those of the I2C bus
setup:
  - plug: part.yaml
  - plug: "ds18b20:5"
steps:
  - press: Alt+Shift+a
  # A call, a call to a missing Service, I2C, PWM, a pin, a pin without the grant, the key, an uneven bitmap,
  # and the family code and presence pulse of a 1-Wire part.
  - request: {contains: "200 ok-2 43 0 0 -1 11065 -22 40 120 "}
  - wait: {pin: 3=high}
  - screenshot: {name: screen.png, matches: expected.png}
  # The saved count, a file's length and last byte, a removed file, a switch, a number, a refused action and an event.
  - request: {method: POST, contains: "1 5002 99 -2 1 -25 -22 1275 "}
  - wait: {pin: 6=high}
  - wait: {text: "Zürich 7°C?ÿ"}
  - power-cut
  - request: {method: POST, contains: "2 5002 "}
