rules:
- when: bell.pressed
  then: heater on, wait 20s, heater off
