# Connect the meter through an RS-485 transceiver for 3.3 V. If it has a direction pin, add pins: {de: 4}
# and see meter.py.
devices:
  meter:
    driver: meter.py
    uart: {tx: 17, rx: 18, baud: 2400}
    intervalMs: 2000
    config: {address: 1}
