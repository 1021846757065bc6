name: garden
timezone: Europe/Berlin
flags: [rain]
interlocks:
  - [garden.all]  # the water pressure is enough for one zone
rules:
  - when: at 06:00 on mon,wed,fri
    then: [garden.lawn on for 15m, wait 15m, garden.beds on for 10m, wait 10m, garden.pots on for 3m]
  - {name: rain, while: rain, then: block garden.all}
