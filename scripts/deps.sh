#!/bin/sh
# Installs the system packages of `make test-all`, `make firmware` and `make kairon-demo` on Debian or Ubuntu.
# Nothing else in the project installs system packages. With --list it only prints their names.
set -eu

base="python3 python3-venv python3-dev git curl ca-certificates"
native="cmake g++ gcc make libmbedtls-dev doctest-dev"
sanitizers="clang lld libclang-rt-dev"
machines="qemu-system-x86 qemu-utils"
tests="wabt iproute2 mmdebstrap cargo libstd-rust-dev-wasm32"
tests="$tests wasi-libc libc++-dev-wasm32 libclang-rt-dev-wasm32 wrk"
# The Xtensa test toolchain is built from files of Debian 12 (kube32_build/toolchain.yaml).
bookworm="binutils-source binutils-xtensa-lx106 gcc-12-source gcc-xtensa-lx106 libstdc++-arm-none-eabi-dev patchelf
    picolibc-xtensa-lx106-elf qemu-system-misc xz-utils lld-14"

packages="$base $native $sanitizers $machines $tests"
if grep -qs '^VERSION_CODENAME=bookworm' /etc/os-release; then packages="$packages $bookworm"; fi
if [ "$(uname -m)" = x86_64 ]; then packages="$packages g++-multilib"; fi
command -v npm >/dev/null || packages="$packages npm"
command -v chromium >/dev/null || packages="$packages chromium"

if [ "${1:-}" = --list ]; then
    printf '%s\n' $packages
    exit 0
fi
if ! command -v apt-get >/dev/null; then
    echo "make deps needs apt-get. Install your system's equivalents of these Debian packages:" $packages >&2
    exit 2
fi

missing=
for package in $packages; do
    status=$(dpkg-query --show --showformat='${db:Status-Status}' "$package" 2>/dev/null) || true
    [ "$status" = installed ] || missing="$missing $package"
done
if [ -z "$missing" ]; then
    echo "All system packages are installed."
    exit 0
fi

sudo=
if [ "$(id -u)" != 0 ]; then
    if ! command -v sudo >/dev/null; then
        echo "make deps needs root or sudo. As root, run: apt install$missing" >&2
        exit 2
    fi
    sudo=sudo
fi
echo "Installing:$missing"
$sudo apt-get update -qq
$sudo env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends $missing >/dev/null
