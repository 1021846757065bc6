name: sprinkler
timezone: Europe/Berlin
interlocks:
  - [lawn, beds, pots, hedge]
rules:
  - name: cycle
    when: at 06:00 on mon,wed,fri
    then:
      - lawn on for 15m
      - wait 15m
      - beds on for 10m
      - wait 10m
      - pots on for 3m
      - wait 3m
      - hedge on for 10m
  - name: pump
    while: lawn.on or beds.on or pots.on or hedge.on
    then: pump on
  - name: stop
    when: stop-button.pressed
    then: [stop cycle, lawn off, beds off, pots off, hedge off]
  - {when: lawn-button.pressed, then: lawn toggle}
  - {when: beds-button.pressed, then: beds toggle}
  - {when: pots-button.pressed, then: pots toggle}
  - {when: hedge-button.pressed, then: hedge toggle}
