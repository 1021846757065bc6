"""A cluster of emulated hosts with KVM. QEMU emulates AMD's virtualization, so no hardware is needed.

Kubernetes and the controller run outside. The hosts have loopback addresses on their shared link, so the same
addresses reach their relays from this computer.
"""

import json
import subprocess
from pathlib import Path

from kube32_build.rigs.fleet import BIN, is_ready

from kairon.kinds.tables import NAMES
from kube32.client.objects import Obj, annotation
from tests.conftest import own_port
from tests.kairon.daemons import images_in
from tests.kairon.host.emulated import DEVICE, SLOW_S, UNIT, Host
from tests.kairon.kubernetes.installation import Installation

DEVICES = (DEVICE, "0000:00:11.0")
_LEASES = f"/apis/coordination.k8s.io/v1/namespaces/{NAMES.system_namespace}/leases"
_PREPARE = """
systemctl is-system-running --wait || systemctl --failed
ip link set eth0 up; ip address add 10.0.2.15/24 dev eth0
echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet
ip address del 127.0.0.1/8 dev lo; ip address add 127.0.0.1/32 dev lo
ip link set eth1 up; ip address add {address}/24 dev eth1 scope global
echo 'SUBSYSTEM=="vfio", GROUP="kairon", MODE="0660"' >/etc/udev/rules.d/90-kairon.rules
udevadm control --reload
modprobe -a kvm_amd vfio-pci
for device in {devices}; do
    echo vfio-pci >/sys/bus/pci/devices/$device/driver_override
    echo $device >/sys/bus/pci/drivers_probe
done
udevadm settle
mount -o ro /dev/vdc /mnt; cp -r /mnt/kairon /var/lib; chown -R kairon /var/lib/kairon
printf 'ADDRESS={address}\\nOPTIONS={options}\\n' >/etc/default/kairon-runtime
systemctl daemon-reload
systemctl start kairon-runtime
systemd-run socat TCP-LISTEN:{api},bind=127.0.0.1,fork TCP:10.0.2.2:{api}
systemd-run socat TCP-LISTEN:{relay},bind=10.0.2.15,fork TCP:{address}:{relay}
systemd-run --unit kairon-node --uid kairon /opt/kairon/bin/kairon-node --name {name} --register \\
    --kubeconfig /var/lib/kairon/kubeconfig --address {address} --relay-port {relay} \\
    {allowed}
"""


class KvmCluster(Installation):
    """The link has two ends, 0 and 1, so two hosts can run at a time."""

    def __init__(self, folder: Path, kernel: Path) -> None:
        super().__init__(folder, own_port)
        self.hosts: dict[str, Host] = {}
        self._kernel, self._relay, self._link = kernel, own_port(), (own_port(), own_port())
        self._addresses: dict[str, str] = {}

    def start_controller(self) -> None:
        self.ctl("install")
        config = ("--kubeconfig", self.kubernetes.kubeconfig)
        self.start("controller", BIN / "kairon-controller", *config, "--health-port", "0")

    def boot_host(self, name: str, end: int, cpu: str) -> None:
        """Returns while the host is still booting."""
        number = len(self._addresses) + 1
        self._addresses[name] = f"127.0.45.{number}"
        (self.folder / name).mkdir()
        self.hosts[name] = Host(self.folder / name, (self._addresses[name], self._relay), cpu)
        own, other = (f"127.0.0.1:{self._link[one]}" for one in (end, 1 - end))
        self.start(
            name,
            *self.hosts[name].command,
            *("-device", "edu,addr=0x11"),
            *("-drive", f"file={self._data_disk(name)},format=raw,if=virtio,readonly=on"),
            *("-netdev", f"socket,id=link,udp={other},localaddr={own}"),
            *("-device", f"virtio-net-pci,netdev=link,romfile=,mac=52:54:00:00:45:{number:02x}"),
        )

    def join(self, name: str, options: str) -> None:
        """Starts the runtime with these options and the agent, and waits until machines can be scheduled there."""
        host, path = self.hosts[name], f"/api/v1/nodes/{name}"
        host.write(f"/etc/systemd/system/{UNIT.name}", UNIT.read_bytes())
        host.shell(
            _PREPARE.format(
                name=name,
                address=self._addresses[name],
                options=options,
                api=self.kubernetes.port,
                relay=self._relay,
                devices=" ".join(DEVICES),
                allowed=" ".join(f"--vfio-allow {one}" for one in DEVICES),
            )
        )
        self.until(
            f"node {name} is Ready", lambda: is_ready(self.api(path)) and self.capabilities(name), SLOW_S
        )
        self.api(path, "PATCH", {"spec": {"taints": []}})

    def capabilities(self, name: str) -> Obj:
        """What the node's agent has published, if anything."""
        lease = self.api(f"{_LEASES}/{NAMES.lease_node_prefix}{name}") or {}
        return json.loads(annotation(lease, NAMES.ann_capabilities) or "{}")

    def remove_host(self, name: str) -> None:
        self.kill(name)
        del self.hosts[name]
        self.api(f"/api/v1/nodes/{name}", "DELETE")

    def _data_disk(self, name: str) -> Path:
        """What an admin copies to the host: images, certificates and a kubeconfig."""
        root, disk = self.folder / name / "data" / "kairon", self.folder / name / "data.raw"
        root.mkdir(parents=True)
        (images_in(root, self._kernel) / "empty.img").write_bytes(bytes(32 << 20))
        address = self._addresses[name]
        self.ctl("certificate", name, "--address", address, "--no-kubeconfig", "-o", root / "certificates")
        config = json.loads(self.kubeconfig_of("kairon").read_text())
        config["clusters"][0]["cluster"]["certificate-authority"] = "/var/lib/kairon/ca.crt"
        (root / "kubeconfig").write_text(json.dumps(config))
        (root / "ca.crt").write_bytes(self.kubernetes.ca_file.read_bytes())
        subprocess.run(["mke2fs", "-q", "-t", "ext4", "-d", root.parent, disk, "128m"], check=True)
        return disk
