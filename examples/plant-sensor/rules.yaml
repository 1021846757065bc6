name: plant
numbers:
  threshold: {min: 0, max: 90, step: 5, initial: 30, unit: "%"}
rules:
  - when: soil.moisture_pct < threshold
    until: soil.moisture_pct > threshold + 5
    then: thirsty on
    override: 3h
