# What `deploy --dry-run --node card` of 0.4.0 printed for each folder, without the rules. Never regenerate it.
app:
- apiVersion: kube32.io/v1
  kind: Device
  metadata:
    name: fan
    labels: {kube32.io/project: garden}
  spec:
    driver: switch
    pins: {pin: 15}
    config: {restore: true}
    nodeName: card
- apiVersion: kube32.io/v1
  kind: Device
  metadata:
    name: rain
    labels: {kube32.io/project: garden}
  spec:
    driver: rain
    pins: {pin: 5}
    intervalMs: 1000
    image: wasm://python-5993df4493fc
    python: VZ+a2QKhwuNhAAAACG1haW4ubXB56wDzACXLsUrDQByA8f9danomd+nlLIliwSCiIOoQQzcXcXBxyFgXe80dEkyTNjkL4pIUH6iv0wfwPQw4fMsPvhcbzjh4tczLu9UXjKiq842uwWmMNBrox+dC38dAikoq4LWWKi/fm//hbbmEQR+VmcmrEmypFHTfpJEbDY6pjCyANLo00D38FMcUxbfredRyzK1rfDqY4ABPrMCa+db4oJ2i9DVkoefjI5sPOUm2EEOCAreHQ+5w4o+SLYpRT06a4W7FPXceRVfnF8ITbP/0mGai32+QYHy4yLrnE+qQ1o0uBdv9hkxYYyrYFM3S7A8A
    memory: 60Ki
    nodeName: card
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: app}
  spec:
    selector:
      matchLabels: {app: app}
    template:
      metadata:
        labels: {app: app}
        annotations: {kube32.io/python-code: YkIwS1AOsOfvAAAACG1haW4ubXB5vgDOABWLyw7BQBhG//mHmhlVYyItIUGsSENSIrHzAhaWdqaXhLjGLZFYtDyr9zDdnO+cxbe0oFMF56h3p9HlBVVxPT/uCYjbXZux948wmQTADmcdQ4WNdRxDNscTsG2iL2DlzW76mT8MY8ArfN9SkGDQP6QSJR1iq9BGF9vUpesarRfTGfF46okaSmtKApgSlxkvGSfGy6sIs0aTMWez8FFxyUMlpAijj+zZZSdlXV/x7OdxJQyFTxSt24rPiKyE0R8A,
          kube32.io/tick-interval: 100ms}
      spec:
        enableServiceLinks: false
        containers:
        - name: app
          ports:
          - {name: http, containerPort: 7000}
          image: wasm://python-5993df4493fc
          volumeMounts:
          - {name: python, mountPath: /python}
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            limits: {memory: 64Ki}
        volumes:
        - name: python
          downwardAPI:
            items:
            - path: code
              fieldRef: {fieldPath: 'metadata.annotations[''kube32.io/python-code'']'}
            - path: repl
              fieldRef: {fieldPath: 'metadata.annotations[''kube32.io/python-repl'']'}
        nodeName: card
- apiVersion: v1
  kind: Service
  metadata: {name: app}
  spec:
    type: NodePort
    selector: {app: app}
    ports:
    - {name: http, port: 80, targetPort: http}
booted:
- apiVersion: kube32.io/v1
  kind: Device
  metadata:
    name: lamp
    labels: {kube32.io/project: booted}
  spec:
    driver: switch
    pins: {pin: 15}
    nodeName: card
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: booted}
  spec:
    selector:
      matchLabels: {app: booted}
    template:
      metadata:
        labels: {app: booted}
        annotations: {kube32.io/python-code: HV6K5uYF9lVvAAAACG1haW4ubXB5VQBTAPNlY5DnYODLTczM0yuoZODnKsovLUll4MkuTUo1NmLgbbRkyc9mYCpiaCzhYGHUaRBg0mKUZpZhEmOKFGQSYDFhNGIwYRRjDUxmdOBkY2VPEGBLBgAA,
          kube32.io/tick-interval: 100ms}
      spec:
        enableServiceLinks: false
        containers:
        - name: booted
          ports:
          - {name: http, containerPort: 7000}
          image: wasm://python-5993df4493fc
          volumeMounts:
          - {name: python, mountPath: /python}
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            limits: {memory: 64Ki}
        volumes:
        - name: python
          downwardAPI:
            items:
            - path: code
              fieldRef: {fieldPath: 'metadata.annotations[''kube32.io/python-code'']'}
            - path: repl
              fieldRef: {fieldPath: 'metadata.annotations[''kube32.io/python-repl'']'}
        nodeName: card
- apiVersion: v1
  kind: Service
  metadata: {name: booted}
  spec:
    type: NodePort
    selector: {app: booted}
    ports:
    - {name: http, port: 80, targetPort: http}
envpins:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: envpins}
  spec:
    selector:
      matchLabels: {app: envpins}
    template:
      metadata:
        labels: {app: envpins}
        annotations: {kube32.io/python-code: 32M8IT67qttIAAAACG1haW4ubXB5tgDHAB3HTQsBQRgA4Hdeu2Mt1jtoLracXCSHMYmiiIviICc3a2zZsOSr3Fbxv308t2fGoVoC7xBEcfP0gAKfqNGvZhvFIbjn4+0aAg/jO+R2t3XYUsAvZg98MZoCdr/ZBN+Mh4AdyD+7zsUEMTz7PFIG8Azv3sBlDVWtJYR1Vkn5KHGZkEV2HSvct6Tl29JeCkwoLUjY5FBGo2bk/pel3G/6xaQQFuU1U6CZ9OaGbYXjFVeDoigX2mA+AAAA,
          kube32.io/tick-interval: 100ms}
      spec:
        enableServiceLinks: false
        containers:
        - name: envpins
          ports:
          - {name: http, containerPort: 7000}
          image: wasm://python-5993df4493fc
          volumeMounts:
          - {name: python, mountPath: /python}
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            requests: {esp32.io/i2c-bus-0: '1'}
            limits: {memory: 64Ki}
        volumes:
        - name: python
          downwardAPI:
            items:
            - path: code
              fieldRef: {fieldPath: 'metadata.annotations[''kube32.io/python-code'']'}
            - path: repl
              fieldRef: {fieldPath: 'metadata.annotations[''kube32.io/python-repl'']'}
        nodeName: card
    strategy: {type: Recreate}
- apiVersion: v1
  kind: Service
  metadata: {name: envpins}
  spec:
    type: NodePort
    selector: {app: envpins}
    ports:
    - {name: http, port: 80, targetPort: http}
serial:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: serial}
  spec:
    selector:
      matchLabels: {app: serial}
    template:
      metadata:
        labels: {app: serial}
        annotations: {kube32.io/python-code: hJ3VaOYUOEe5AAAACG1haW4ubXB57AD5APNlY5AXYeDLTczM0yuoZODnKMnMTWXgCHUMCgGJJmdk5qUycBXll5akMvBklyalGhsxsJRUMLAUVTDwNloKlGQmZxfH5xYzNHky2TM0VnMVpRbkVDKIQMRTMtPSGITKEzNLUlNAijhKE4tKGJiKGFp0DLgY1XR0jBoCpZnEmBoEmLUYpVlkmMWYIxsEWIFsNhlWMdZIQeZGpYbTDALsEwU4Jpm0MIkJCbIKcJowGjGYMIpxBSYzNjtY8nEJJySoa2oIMYlwmzEcFBIS4RHgNWOMBDL4WswYD+kwbRLgTwLKCkBUbDRjEhBMSgYAAAAA,
          kube32.io/uart-1: 'baud=9600,tx=17,rx=18', kube32.io/tick-interval: 100ms}
      spec:
        enableServiceLinks: false
        containers:
        - name: serial
          ports:
          - {name: http, containerPort: 7000}
          image: wasm://python-5993df4493fc
          volumeMounts:
          - {name: python, mountPath: /python}
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            requests: {esp32.io/uart-1: '1'}
            limits: {memory: 64Ki}
          env:
          - {name: UART1_BAUD, value: '9600'}
        volumes:
        - name: python
          downwardAPI:
            items:
            - path: code
              fieldRef: {fieldPath: 'metadata.annotations[''kube32.io/python-code'']'}
            - path: repl
              fieldRef: {fieldPath: 'metadata.annotations[''kube32.io/python-repl'']'}
        nodeName: card
    strategy: {type: Recreate}
- apiVersion: v1
  kind: Service
  metadata: {name: serial}
  spec:
    type: NodePort
    selector: {app: serial}
    ports:
    - {name: http, port: 80, targetPort: http}
