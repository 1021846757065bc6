"""A cluster with a simulator and the firmware as workers, whose pods may reach servers on loopback."""

from contextlib import closing, contextmanager

from tests.conftest import SimCluster

NODES = ("simulator", "firmware")
_LOOPBACK = "127.0.0.1/32"


@contextmanager
def started(folder, roots=None, board=("--profile", "board-psram")):
    """`roots` is a file of certificates that the cluster trusts. `board` has the firmware's options."""
    egress = ["--egress-allow", _LOOPBACK, *["--egress-ca", str(roots)] * bool(roots)]
    with closing(SimCluster(folder, long_leases=True)) as cluster:
        if cluster.control_plane_kind == "firmware":
            cluster.control_plane()
            keys = [f"--from-literal=allow={_LOOPBACK}", *[f"--from-file=ca.crt={roots}"] * bool(roots)]
            cluster.kubectl("-n", "kube-system", "create", "configmap", "kube32-egress", *keys)
        else:
            cluster.control_plane("control", *egress)
        cluster.worker("simulator", "--profile", "sim", *egress)
        cluster.board("firmware", *board)
        yield cluster
