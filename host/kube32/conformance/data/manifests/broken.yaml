apiVersion: v1
kind: Pod
metadata:
  name: broken
spec:
  containers:
    - name: broken
      imagee: wasm://echo
