"""A cluster in a network namespace, whose loopback device has a board's MTU and can lose TCP segments."""

import random
import subprocess
from contextlib import closing, contextmanager

from kube32_build.generate.tcp import SMALL_MTU

from tests import warm
from tests.conftest import SimCluster
from tests.e2e.support.cardputer import cardputer
from tests.kairon.network.namespaces import ip, namespace

MARGIN_BYTES = 8192


@contextmanager
def cluster_on_a_small_link(folder, monkeypatch, control_plane_kind, *, margin_bytes=MARGIN_BYTES):
    """It has no node yet. Each Cardputer's heap lacks `margin_bytes` beyond the share of its microSD card."""
    cardputer()
    monkeypatch.setattr(warm, "MAINS", {})  # its server is outside the namespace
    monkeypatch.setenv("KUBE32_CARD_HEAP_BYTES", str(margin_bytes))
    with namespace(), closing(SimCluster(folder, control_plane_kind=control_plane_kind)) as cluster:
        ip(f"link set lo mtu {SMALL_MTU} gso_max_segs 1")
        ip("route change local 127.0.0.1 dev lo table local proto kernel scope host rto_min 600ms")  # as lwIP
        yield cluster


@contextmanager
def losing(percent):
    """Drops an irregular but fixed set of each hundred segments."""
    lost = ", ".join(str(number) for number in random.Random(1).sample(range(100), percent))
    rule = f"meta l4proto tcp numgen inc mod 100 {{ {lost} }} drop"
    subprocess.run(
        ["nft", f"table ip loss {{ chain input {{ type filter hook input priority 0; {rule}; }}; }}"],
        check=True,
    )
    try:
        yield
    finally:
        subprocess.run(["nft", "delete table ip loss"], check=True)
