devices:
  # The driver closes a valve after 20 minutes, or an hour for the pond, even if the rules have stopped.
  garden: {driver: relays.py, i2c: {address: 0x20}, config: {all.max-on-s: 1200, pond.max-on-s: 3600}}
