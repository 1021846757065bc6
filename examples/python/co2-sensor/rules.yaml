rules:
  - {when: air.co2_ppm > 1200, until: air.co2_ppm < 800, then: fan on, override: 1h}
