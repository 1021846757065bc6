steps:
  - request: {path: /, contains: EventSource}
  - request: {path: /summary, contains: '"average": 40', eventually: true}
  - migrate
  - request: {path: /summary, contains: ['"average": 40', '"moves": 1']}
