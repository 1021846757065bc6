# Put NOTIFY_URL: 'https://YOUR-SERVER/TOPIC' in secrets.yaml. A board also needs that server's root certificate;
# kube32-cli deploy says how to add it.
devices:
  leak: {driver: button, pins: {pin: 4}, config: {class: moisture}}
