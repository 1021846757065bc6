rules:
  - when: air.temperature_c < 22.5
    until: air.temperature_c > 23.5
    then: heater on
