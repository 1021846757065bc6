hardware: devkit
steps:
  - wait: {log: The display is ready}
  - wait: {spi: 12=3a 55 36 60 2a 00 28 01 17}
  - request: {path: /, method: POST, body: Hello, status: 204}
  - wait: {spi: 12=00 1f 00 1f 29}  # blue pixels, and then the display turns on
