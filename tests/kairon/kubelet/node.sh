#!/bin/sh
# The first process of a node, in its own namespaces: node.sh NAME DIRECTORY. It runs containerd and the kubelet.
set -eu
[ $$ = 1 ]
hostname "$1"
cd "$2"

# The node's own state.
for path in /run /var/lib /var/log; do
    mkdir -p ".$path"
    mount -n --bind ".$path" "$path"
done

# The computer's cgroups and sysctls are read-only. Those of the network belong to the namespace.
mount -n -t sysfs -o ro sysfs /sys
mount -n -t cgroup2 -o ro cgroup2 /sys/fs/cgroup
mount -n --bind /proc/sys /proc/sys
mount -n --bind /proc/sys/net /proc/sys/net
mount -n -o remount,bind,ro /proc/sys
# The kubelet insists on these values, so plain files show them.
for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    file=$(mktemp -p /run)
    echo "${setting#*=}" >"$file"
    mount -n --bind "$file" "/proc/sys/${setting%=*}"
done
mount -n --bind /dev/null /dev/kmsg
# For the pods' mounts. unshare has already detached these mounts from the computer's.
mount -n --make-rshared /

containerd --config containerd.toml &
until ctr version >/dev/null 2>&1; do sleep 0.5; done
for archive in images/*.tar; do
    ctr --namespace k8s.io images import "$archive"
done
kubelet --config kubelet.json --kubeconfig kubeconfig --node-ip "$NODE_IP" \
    --node-labels kairon.zyvor.dev/capable=true
