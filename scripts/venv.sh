#!/bin/sh
# Makes .venv and installs kube32 into it. Usage: scripts/venv.sh EXTRA...   (extras of pyproject.toml: demo, test, bench)
set -eu
cd "$(dirname "$0")/.."

fits() { "$1" -c 'import sys, venv, ensurepip; sys.exit(sys.version_info < (3, 11))' >/dev/null 2>&1; }

find_python() {
    for candidate in ${PYTHON:-} python3 python3.14 python3.13 python3.12 python3.11; do
        if command -v "$candidate" >/dev/null 2>&1 && fits "$candidate"; then
            command -v "$candidate"
            return 0
        fi
    done
    return 1
}

if [ ! -x .venv/bin/python ] || ! .venv/bin/python -c '' 2>/dev/null; then
    python=$(find_python) || {
        echo "Kube32 needs Python 3.11 or newer with venv. Install it (Debian, Ubuntu: apt install python3 python3-venv; macOS: brew install python3) and run make again." >&2
        exit 2
    }
    rm -rf .venv
    "$python" -m venv .venv
fi

echo "installing what Kube32 needs into .venv, once for this checkout: that takes some minutes" >&2
extras=$(echo "$*" | tr ' ' ',')
pip_install() { .venv/bin/python -m pip install --quiet --disable-pip-version-check "$@"; }
# The pip that comes with Python 3.11 takes almost twice as long. 26.3 warns about every editable install.
pip_install "pip>=26.2,<26.3"
pip_install --no-compile -c "${CONSTRAINTS:-constraints.txt}" -e ".${extras:+[$extras]}"
# pip would compile on one core. Like pip, ignore files that do not compile, such as a package's templates.
# The Kubernetes client is larger than all the others together, and the tests load little of it.
.venv/bin/python -m compileall -qq -j0 -x /site-packages/kubernetes/ .venv/lib || true
