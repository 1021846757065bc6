hardware: devkit
steps:
  - wait: {log: The rainbow is running}
  - request: {path: /stop, method: POST, status: 204}
  - wait: {strip: 4=280000 260200 240400}
