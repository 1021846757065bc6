#!/bin/sh
# Makes .venv and installs kube32 into it. Usage: scripts/venv.sh EXTRA...   (extras of pyproject.toml: demo, test, bench)
set -eu
cd "$(dirname "$0")/.."

fits() { "$1" -c 'import sys, venv, ensurepip; sys.exit(sys.version_info < (3, 14))' >/dev/null 2>&1; }

find_python() {
    for candidate in ${PYTHON:-} "python$(cat .python-version)" python3 python3.15; do
        if command -v "$candidate" >/dev/null 2>&1 && fits "$candidate"; then
            command -v "$candidate"
            return 0
        fi
    done
    return 1
}

if ! fits .venv/bin/python; then
    python=$(find_python) || {
        echo "Kube32 needs Python 3.14 or newer with venv. Install it (for example: uv python install 3.14) and run make again." >&2
        exit 2
    }
    rm -rf .venv
    "$python" -m venv .venv
fi

echo "installing what Kube32 needs into .venv, once for this checkout" >&2
extras=$(echo "$*" | tr ' ' ',')
project=".${extras:+[$extras]}"
constraints=${CONSTRAINTS:-constraints.txt}
pip_install() { .venv/bin/python -m pip install --quiet --disable-pip-version-check "$@"; }

with_pip() { pip_install --no-compile -c "$constraints" -e "$project"; }

with_uv() {
    pip_install --only-binary :all: -c "$constraints" uv || return
    .venv/bin/python -m uv pip install --quiet --system-certs --python .venv/bin/python -c "$constraints" -e "$project"
}

# uv is faster, but does not read pip's configuration.
if .venv/bin/python -m pip config list | grep -qE '\.(index-url|no-index|proxy)='; then
    with_pip
elif ! with_uv; then
    echo "uv failed, so pip installs the packages instead" >&2
    with_pip
fi
