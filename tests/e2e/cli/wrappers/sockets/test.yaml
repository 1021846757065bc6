hardware: devkit
setup:
  - peer: {address: db.example:5432, greeting: "01", replies: {"01": "02"}}
steps:
  - wait: {peer: {address: db.example:5432, received: "01 02"}}
  - send: {port: 7/udp, data: "03 04", expect: "03 04"}
  - peer: {address: db.example:5432, reset: true}
  - wait: {log: closed}
