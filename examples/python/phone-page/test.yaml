steps:
  - wait: {log: The password is}
  - request: {path: /, status: 401, contains: Log in}
  - request: {path: /, method: POST, status: 401}
  - request: {path: /login, method: POST, body: password=guess, status: 401, contains: Wrong password}
  - wait: {reading: lamp.on == false}
