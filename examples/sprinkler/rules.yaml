name: sprinkler
timezone: Europe/Berlin
interlocks:
  - [lawn, beds, pots, hedge]
rules:
  - when: at 06:00 on mon,wed,fri
    then:
      - lawn on for 15m
      - wait 15m
      - beds on for 10m
      - wait 10m
      - pots on for 3m
      - wait 3m
      - hedge on for 10m
  - {when: lawn-button.pressed, then: lawn toggle}
  - {when: beds-button.pressed, then: beds toggle}
  - {when: pots-button.pressed, then: pots toggle}
  - {when: hedge-button.pressed, then: hedge toggle}
