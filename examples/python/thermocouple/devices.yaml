devices:
  kiln: {driver: max6675.py, pins: {cs: 10, sck: 12, miso: 13}, intervalMs: 500}
