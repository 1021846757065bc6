numbers:
  target: {min: 22, max: 28, step: 0.5, initial: 25, unit: C}
rules:
- name: heat
  when: water.temperature_c < target - 0.25
  until: water.temperature_c > target + 0.25
  then: heater on without limit
- name: feeding
  when: at 18:00
  then: wait 3s, feeder on for 2s, wait 10m
  retrigger: ignore
- name: circulate
  while: not feeding.running
  then: pump on
- name: leak
  while: leak.detected
  then: block pump, block heater
- {name: daylight, while: between 08:00 and 18:00, then: white 80% over 2h}
- name: dawn and dusk
  while: between 07:00 and 20:00
  then: warm 50% over 1h, red 30% over 1h, blue 90% over 2h, royal 100% over 2h
- {name: noon, while: between 09:00 and 17:00, then: [green 20% over 2h, violet 60% over 2h]}
- {name: moonlight, while: between 21:00 and 23:00, then: moon 10% over 1h}
