#!/bin/sh
# Installs wasm3 into .venv, which `make bench` compares with. It has to be compiled; where it cannot be, this says so
# and the bench does without.
set -eu
cd "$(dirname "$0")/.."

log=.venv/wasm3.log
if ! scripts/venv.sh bench >"$log" 2>&1; then
    echo "wasm3 could not be installed (see $log). It needs gcc and Python's headers." >&2
fi
