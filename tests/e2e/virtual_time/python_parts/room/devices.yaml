devices:
  air: {driver: sht4x}
  heater: {driver: switch, pins: {pin: 15}}
  gas: {driver: mhz19.py, uart: {tx: 17, rx: 18, baud: 9600}, intervalMs: 20000}
