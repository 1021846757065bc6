# How kube32-cli compiles this folder. blink.wasm comes from examples/build.py.
build: {stack: 4Ki}
