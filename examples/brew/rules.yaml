numbers:
  target: {min: 0, max: 30, step: 0.5, initial: 18, unit: C}
interlocks: [[heater, fridge]]
rules:
  - name: heat
    when: beer.temperature_c < target - 0.5
    until: beer.temperature_c > target
    then: heater on
  - name: cool
    when: beer.temperature_c > target + 0.5
    until: beer.temperature_c < target
    then: fridge on
  - name: door
    while: door.open
    for: 2m
    then: block fridge
