secrets: {NOTIFY_URL: "https://notify.example.com/home"}
setup:
  - mock: {url: "https://notify.example.com/home", method: POST, status: 503}
steps:
  - pin: {4: low}
  - wait: {log: "not sent yet: 503"}
  - mock: {url: "https://notify.example.com/home", method: POST}
  - wait: {log: "sent: Water on the floor"}
  - pin: {4: open}
  - wait: {mock: {url: "https://notify.example.com/home", contains: dry again, headers: {Title: Leak sensor}}}
  - wait: {log: "sent: The floor is dry again"}
