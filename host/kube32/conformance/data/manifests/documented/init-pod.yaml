apiVersion: v1
kind: Pod
metadata:
  name: init-demo
spec:
  containers:
    - name: nginx
      image: wasm://echo
      ports:
        - containerPort: 80
      volumeMounts:
        - name: workdir
          mountPath: /usr/share/nginx/html
  initContainers:
    - name: install
      image: wasm://hello
      command: ["wget", "-O", "/work-dir/index.html", "http://info.example"]
      volumeMounts:
        - name: workdir
          mountPath: /work-dir
  dnsPolicy: Default
  volumes:
    - name: workdir
      emptyDir: {}
