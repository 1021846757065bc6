#!/bin/sh
# Usage: conda_forge.sh PREFIX PACKAGE...
# Installs packages from conda-forge in up to three attempts. A failed one leaves a partial prefix, which the next completes.
set -eu

prefix=$1
shift
if ! conda=$(command -v micromamba || command -v mamba || command -v conda); then
    echo "micromamba, mamba or conda is needed to install: $*" >&2
    exit 2
fi

echo "Installing: $*"
for attempt in 1 2 3; do
    if [ -d "$prefix/conda-meta" ]; then verb=install; else verb=create; fi
    # Not --quiet, which also hides micromamba's errors.
    if output=$("$conda" $verb --yes --prefix "$prefix" --override-channels --channel conda-forge "$@" 2>&1); then
        exit 0
    fi
    printf '%s\n' "$output" "Attempt $attempt of 3 to install from conda-forge failed." >&2
done
exit 1
