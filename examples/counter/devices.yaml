# How kube32-cli compiles this folder. counter.wasm comes from examples/build.py.
build: {include: ../../firmware/modules/include, stack: 4Ki}
