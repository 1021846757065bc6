setup:
  - uart:
      replies:
        "01 04 00 00 00 02 71 cb": "01 04 04 43 66 80 00 6f df"  # 230.5 V
        "01 04 00 0c 00 02 b1 c8": "00 01 04 04 44 bb 80 00 fe 91"  # 1500 W, after a stray zero
        "01 04 01 56 00 02 90 27": "01 04 04 44 9a 48 00 f9 5b"  # 1234.25 kWh
steps:
  - wait: {reading: meter.voltage_v == 230.5}
  - wait: {reading: meter.power_w == 1500}
  - wait: {reading: meter.energy_kwh == 1234.25}
  - uart:
      replies:
        "01 04 00 00 00 02 71 cb": "01 84 02 c2 c1"  # exception 2: no such register
        "01 04 00 0c 00 02 b1 c8": "01 84 02 c2 c1"
        "01 04 01 56 00 02 90 27": "01 84 02 c2 c1"
  - wait: {log: the meter reports Modbus exception 2}
