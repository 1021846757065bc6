#!/bin/sh
# Usage: ccache.sh COMPILER ARGUMENT...
# Compiles through ccache. If that fails, the compiler runs by itself, so a broken cache cannot fail a build.

# Sets `stem` to the object's path without its suffix, if the command also writes a call graph.
find_call_graph() {
    stem='' previous=''
    case " $* " in *" -fcallgraph-info"*) ;; *) return ;; esac
    for argument; do
        case "$previous $argument" in "-o "*.o | "-o "*.obj) stem=${argument%.*} ;; esac
        previous=$argument
    done
}

# ccache 4.7 drops a call graph (.ci), but keeps a stack usage file (.su). So the graph is stored under that
# name: on a miss, ccache runs the compiler through this script with IS_CCACHE_PREFIX set.
through_ccache() {
    if [ -z "$stem" ]; then
        ccache "$@"
    else
        IS_CCACHE_PREFIX=1 CCACHE_PREFIX=$0 ccache "$@" -fstack-usage && mv "$stem.su" "$stem.ci"
    fi
}

find_call_graph "$@"
if [ -n "$IS_CCACHE_PREFIX" ]; then
    "$@" && cp "$stem.ci" "$stem.su"
elif warnings=$(through_ccache "$@" 2>&1); then
    [ -z "$warnings" ] || printf '%s\n' "$warnings" >&2
else
    exec "$@"
fi
