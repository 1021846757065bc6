steps:
  - wait: {log: Press a key}
  - signal: {pin: 5, nec: [7, 69]}
  - wait: {log: Received address 7 command 69}
  - wait: {pin: 4=high}
  - request: {path: /send/7/2, method: POST, status: 204}
  - request: {path: /send/7/256, method: POST, status: 400}
