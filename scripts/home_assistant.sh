#!/bin/sh
# Installs Home Assistant in the folder $1, with the newer Python that it needs from conda-forge.
set -eu

if [ ! -x "$1/bin/uv" ] || [ ! -x "$1/bin/python" ]; then
    "$(dirname "$0")/conda_forge.sh" "$1" python=3.13 uv
fi
# Home Assistant would install the requirement of its MQTT integration at run time.
"$1/bin/uv" pip install --quiet --python "$1/bin/python" homeassistant==2026.2.3 paho-mqtt==2.1.0
