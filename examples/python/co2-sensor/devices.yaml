devices:
  air: {driver: mhz19.py, uart: {tx: 17, rx: 18, baud: 9600}, intervalMs: 2000}
  fan: {driver: switch, pins: {pin: 4}}
