hardware: cardputer
setup:
  - plug: tca9554.yaml
  - clock: 2027-06-01 12:00  # a Tuesday
steps:
  - device: garden.pond on for 30m
  - wait: {reading: garden.pond == true}
  # The schedule opens another zone, which closes the first.
  - clock: 2027-06-02 05:59:59
  - wait: {reading: garden.lawn == true}
  - wait: {reading: garden.pond == false}
  - device: rain on
  - wait: {reading: garden.lawn == false}
