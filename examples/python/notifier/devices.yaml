# Deploy with: kube32-cli deploy --env NOTIFY_URL=https://YOUR-SERVER/TOPIC
devices:
  leak: {driver: button, pins: {pin: 4}, config: {class: moisture}}
