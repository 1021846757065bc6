# Connect the meter through an RS-485 transceiver for 3.3 V that switches its direction by itself.
devices:
  meter:
    driver: meter.py
    uart: {tx: 17, rx: 18, baud: 2400}
    intervalMs: 2000
    config: {address: 1}
