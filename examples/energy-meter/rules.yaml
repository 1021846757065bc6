name: energy
numbers:
  limit: {min: 500, max: 20000, step: 100, initial: 4000, unit: W}
rules:
  - when: meter.power_w > limit
    until: meter.power_w < limit - 200
    then: warning on
    override: 1h
