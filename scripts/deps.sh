#!/bin/sh
# Installs the system packages of `make test-all`, `make firmware` and `make kairon-demo` on Debian or Ubuntu.
# Nothing else in the project installs system packages. With --list it only prints their names.
# With --base it installs only what .venv needs, so that CI can create .venv while the rest is installed.
set -eu

base="git curl ca-certificates"
native="cmake g++ gcc make libmbedtls-dev doctest-dev"
sanitizers="clang lld libclang-rt-dev llvm"
machines="qemu-system-x86 qemu-utils qemu-block-extra libaio-dev libibverbs1 librdmacm1"
machines="$machines iproute2 nftables conntrack e2fsprogs openssh-client ovmf bzip2 xz-utils zstd"
linters="clang-tidy shellcheck"
tests="python3 python3-venv ccache wabt mmdebstrap cargo libstd-rust-dev-wasm32"
tests="$tests wasi-libc libc++-dev-wasm32 libclang-rt-dev-wasm32 wrk valgrind webkit2gtk-driver xvfb"
# The Xtensa test toolchain is built from files of Debian 12 (kube32_build/compile/toolchain.yaml).
bookworm="binutils-source binutils-xtensa-lx106 gcc-12-source gcc-xtensa-lx106 libstdc++-arm-none-eabi-dev patchelf
    picolibc-xtensa-lx106-elf qemu-system-misc lld-14"
# For the container tools of `make kairon-kubelet`.
bookworm="$bookworm libdevmapper1.02.1 libgpgme11 libsubid4 libyajl2"

packages="$base $native $sanitizers $linters $machines $tests"
if grep -qs '^VERSION_CODENAME=bookworm' /etc/os-release; then packages="$packages $bookworm"; fi
if [ "$(uname -m)" = x86_64 ]; then packages="$packages g++-multilib"; fi
command -v npm >/dev/null || packages="$packages npm"
command -v chromium-headless-shell >/dev/null || packages="$packages chromium-headless-shell"

if [ "${1:-}" = --list ]; then
    printf '%s\n' $packages
    exit 0
fi

if [ "${1:-}" = --base ]; then packages=$base; fi

# Usage: from_conda_forge PREFIX PACKAGE...
from_conda_forge() {
    if { command -v micromamba || command -v mamba || command -v conda; } >/dev/null; then
        "$(dirname "$0")/conda_forge.sh" "$@"
    else
        shift
        echo "Without micromamba, mamba or conda, the tests that need these are skipped: $*" >&2
    fi
}

# Upstream Kubernetes, its clients and an OCI client come from conda-forge, into the build folder.
prefix=${KUBE32_BUILD_DIR:-$PWD/build}/toolchain/kubernetes
if [ "$packages" != "$base" ] && { [ ! -x "$prefix/bin/kube-apiserver" ] || [ ! -x "$prefix/bin/oras" ]; }; then
    from_conda_forge "$prefix" kubernetes-server=1.34 etcd kubernetes-helm=4 k9s oras
fi

# The newer compiler of `make firmware-compilers`.
compiler=${prefix%/*}/gcc-16
if [ "$packages" != "$base" ] && [ "$(uname -m)" = x86_64 ] && [ ! -x "$compiler/bin/x86_64-conda-linux-gnu-g++" ]; then
    from_conda_forge "$compiler" gxx_impl_linux-64=16.2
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
servers=${prefix%/*}/servers
eslint=${prefix%/*}/eslint
has_servers() {
    [ -x "$servers/usr/sbin/tgtd" ] && [ -x "$servers/usr/bin/promtool" ] &&
        "$servers/usr/sbin/mosquitto" -h 2>/dev/null | grep -q 'mosquitto version'
}
if [ -z "$missing" ] && has_servers && [ -x "$eslint/node_modules/.bin/eslint" ]; then
    echo "All system packages are installed."
    exit 0
fi

sudo=
if [ "$(id -u)" != 0 ]; then
    if command -v sudo >/dev/null; then
        sudo=sudo
    elif [ -n "$missing" ]; then
        echo "make deps needs root or sudo. As root, run: apt install$missing" >&2
        exit 2
    fi
fi
if [ -n "$missing" ]; then
    echo "Installing:$missing"
    $sudo apt-get update -qq
    $sudo env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends $missing >/dev/null
fi
[ "$packages" != "$base" ] || exit 0
if [ ! -x "$eslint/node_modules/.bin/eslint" ]; then
    npm install --silent --no-audit --no-fund --ignore-scripts --prefix "$eslint" eslint@10.18.0 @eslint/js@10.0.1 globals@17.16.0
fi
# Only unpacked: installing these packages would start their servers on all interfaces.
if ! has_servers; then
    mkdir -p "$servers"
    cd "$servers"
    # From Debian 13 on, promtool has a package of its own.
    if apt-cache show promtool 2>/dev/null | grep -q '^Version:'; then promtool=promtool; else promtool=prometheus; fi
    apt-get download -qq -o APT::Sandbox::User="$(id -un)" docker-registry mosquitto "$promtool" tgt
    libraries=$(dpkg-deb --field mosquitto_*.deb Depends)
    $sudo env DEBIAN_FRONTEND=noninteractive apt-get satisfy -y -qq --no-install-recommends "$libraries" >/dev/null
    for package in *.deb; do
        dpkg-deb --extract "$package" .
        rm "$package"
    done
fi
