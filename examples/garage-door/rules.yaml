name: garage
timezone: Europe/Berlin
rules:
  - when: left-button.pressed
    then: left-opener on for 1s
  - when: right-button.pressed
    then: right-opener on for 1s
  - while: left-door.open and between 22:00 and 06:00 or right-door.open and between 22:00 and 06:00
    then: warning on
    override: 1h
