"""Codecs: K32S, K32L, WebAssembly, YAML, quantities and times."""
