"""make fleet-demo: two sites join upstream Kubernetes. The control plane of one is the board firmware.

A Deployment runs from an OCI registry in both, and keeps its state through a live migration and a killed bridge.
"""

import json
import signal
import sys
import tempfile
import urllib.request
from pathlib import Path

from kube32_build.compile.build import build
from kube32_build.rigs.fleet import Fleet

from kube32.console.errors import UserError

EXAMPLES = Path(__file__).resolve().parent
SITES = ("office", "shed")


def show(fleet: Fleet, tool: str, *arguments: str, site: str = "", stdin: str = "") -> None:
    """Runs a command and prints it with its output."""
    print(f"\n{site or 'kubernetes'}$ {tool} {' '.join(arguments)}")
    print(fleet.run(tool, *arguments, site=site, stdin=stdin), end="", flush=True)


def expect_count(fleet: Fleet, expected: int) -> None:
    """Sends one request to each site's endpoint of the Service."""
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    for site in SITES:
        with direct.open(fleet.endpoint(site, "counter"), timeout=120) as response:
            count = json.load(response)["count"]
        print(f"The counter in {site} returned {count}.", flush=True)
        if count != expected:
            raise UserError(f"expected the count {expected}, not {count}: the pod has lost its state")


def demo(fleet: Fleet, firmware: Path) -> None:
    """The steps."""
    fleet.kubernetes.start_controllers()
    fleet.site("office")
    fleet.site("shed", "--control-plane", "--enable-flash", node=firmware)
    fleet.worker("shed", "shed-2", node=firmware)
    accounts = {site: fleet.account(site) for site in SITES}
    for site, account in accounts.items():
        fleet.bridge(site, account)
    fleet.until(
        "the Nodes are schedulable",
        lambda: "not-ready" not in str([n["spec"] for n in fleet.api("/api/v1/nodes")["items"]]),
    )
    show(fleet, "kubectl", "get", "nodes")

    registry = fleet.registry()
    show(
        fleet,
        "kube32-cli",
        "push",
        str(EXAMPLES / "counter" / "counter.wasm"),
        "--to",
        f"{registry}/team/counter:1",
    )
    manifest = (
        (EXAMPLES / "fleet.yaml").read_text(encoding="utf-8").replace("oci://registry.example.com", registry)
    )
    show(fleet, "kubectl", "apply", "-f", "-", stdin=manifest)
    show(fleet, "kubectl", "wait", "--for=condition=Available", "deployment/counter", "--timeout=180s")
    show(fleet, "kubectl", "get", "pods", "-o", "wide")
    expect_count(fleet, 1)

    pod = fleet.api("/api/v1/pods?fieldSelector=spec.nodeName=shed")["items"][0]["metadata"]["name"]
    show(fleet, "kube32-cli", "move", pod, "-n", "k8s-default", site="shed")
    expect_count(fleet, 2)

    print("\nKilling and restarting the bridge of the site 'shed'.")
    fleet.kill("bridge-shed")
    fleet.bridge("shed", accounts["shed"])
    show(fleet, "kubectl", "get", "pods")
    expect_count(fleet, 3)


def main() -> int:
    """Returns 0 if the pods have kept their state."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        print("Building the firmware for this machine.", flush=True)
        firmware = build("native", target="k32node") / "k32node"
        print("Starting Kubernetes and two sites: office (kube32-sim) and shed (firmware).", flush=True)
        with tempfile.TemporaryDirectory(prefix="kube32-fleet-") as folder, Fleet(Path(folder)) as fleet:
            demo(fleet, firmware)
    except (UserError, OSError) as error:
        print(f"fleet demo: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130
    return 0


if __name__ == "__main__":
    raise SystemExit(main())
