"""WebAssembly modules in OCI registries."""
