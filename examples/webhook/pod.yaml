# Calls a webhook when the button is pressed. Set WEBHOOK_URL first.
# A server on this computer needs: kube32-sim up desk --hardware cardputer -- --egress-allow 127.0.0.1/32
#   kube32-cli push examples/webhook/webhook.wasm
#   kubectl apply -f examples/webhook/pod.yaml
#   kube32-cli board NODE press G0
apiVersion: v1
kind: Pod
metadata:
  name: webhook
  labels:
    app: webhook
  annotations:
    kube32.io/tick-interval: 50ms
spec:
  containers:
    - name: webhook
      image: wasm://webhook
      env:
        - name: WEBHOOK_URL
          value: https://hooks.invalid/button
      securityContext:
        capabilities:
          add: [SERVICE_CALL]
      resources:
        limits:
          memory: 8Ki
          esp32.io/gpio-input-0: "1"
