rules:
- {while: not door.pressed, then: heater on}
- {when: bell.pressed, then: heater on for 2s}
