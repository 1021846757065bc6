"""The temporary clusters of `make conformance`, and the command's run against several of them."""

import sys
import tempfile
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from pathlib import Path
from urllib.parse import urlsplit

import click

from kube32.cli.conformance import CLUSTERS, conformance
from kube32.client.cluster import Target
from kube32.client.quick_import import collect_seldom
from kube32.conformance import _quick
from kube32.conformance.reference import INGRESS
from kube32.conformance.runner import Result
from kube32.conformance.scenario import Scenario
from kube32.conformance.simulator import NodeProcess
from kube32.conformance.suite import Cluster
from kube32.console.errors import UserError

JOBS = 3
"""The default number of clusters. Scenarios mostly wait, so this many keep two cores busy."""
RUN = "conformance-5eed01"
NODES = ("devkit", "cardputer", "laptop")


class FirmwareCluster:
    """The firmware as a devkit control plane and as a Cardputer, and a simulated worker.

    `control_plane` is the devkit's command, if that differs from `firmware`.
    """

    def __init__(
        self,
        firmware: Sequence[str],
        finished: Callable[[Result], None] | None = None,
        control_plane: Sequence[str] = (),
    ) -> None:
        self._firmware = firmware
        self._control_plane = control_plane or firmware
        self._finished = finished
        self._nodes: list[NodeProcess] = []
        self.failure_log = ""

    @asynccontextmanager
    async def running(self) -> AsyncIterator[Cluster]:
        """Raises CannotRun."""
        async with AsyncExitStack() as stack:
            folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="kube32-firmware-")))
            devkit = NodeProcess(NODES[0], folder, self._control_plane)
            cardputer = NodeProcess(NODES[1], folder, self._firmware)
            laptop = NodeProcess(NODES[2], folder)
            # Only with the chip model does the firmware start its Devices and rules before its API server.
            chip = folder / "chip"
            rebooted = NodeProcess(NODES[0], folder, ["env", f"KUBE32_CHIP={chip}", *self._control_plane])
            self._nodes = [devkit, rebooted, cardputer, laptop]
            stack.push_async_callback(self.stop)
            listeners = (*INGRESS, "--plain", "127.0.0.1:0", "--listen")
            options = ("--control-plane", "--enable-flash", "--hardware", "devkit", *listeners)
            facts = await devkit.start(*options, "127.0.0.1:0")
            join = ("--worker", "--ephemeral", *INGRESS, "--kubeconfig", facts["workerKubeconfig"])
            await cardputer.start(*join, "--profile", "board", "--hardware", "cardputer")
            await laptop.start(*join)

            async def power_cycle() -> None:
                await devkit.stop()
                await rebooted.stop()
                chip.unlink(missing_ok=True)
                await rebooted.start(*options, urlsplit(facts["url"]).netloc)

            try:
                yield Cluster(
                    Path(facts["kubeconfig"]), "", power_cycle, self._firmware, self._note, RUN, _is_quick
                )
            except Exception:
                self._keep_log()
                raise

    async def stop(self) -> None:
        for node in self._nodes:
            await node.stop()

    def _note(self, result: Result) -> None:
        if result.problems:
            self._keep_log()
        if self._finished:
            self._finished(result)

    def _keep_log(self) -> None:
        self.failure_log = (self._nodes[0].folder / "log.txt").read_text(errors="replace")[-2000:]


def _is_quick(scenario: Scenario) -> bool:
    """Both boards have one build, so only the scenarios of --quick are repeated on the Cardputer."""
    return _quick.includes(scenario, lacks_option=False)


def compare(clusters: Sequence[FirmwareCluster], arguments: Sequence[str]) -> int:
    """Runs `kube32-cli conformance` with its scenarios distributed among the clusters. Returns its exit code."""
    collect_seldom()
    code = 0
    try:
        words = ["--strict", "--disruptive", "--rotate-join-token", *arguments]
        with conformance.make_context("conformance", words, obj=Target(None, "", "")) as context:
            context.meta[CLUSTERS] = [cluster.running for cluster in clusters]
            conformance.invoke(context)
    except click.ClickException as error:
        error.show()
        code = error.exit_code
    except UserError as error:
        print(error, file=sys.stderr)
        code = error.code
    except click.exceptions.Exit as end:
        code = end.exit_code
    except SystemExit as end:
        code = int(end.code or 0)
    for log in filter(None, (cluster.failure_log for cluster in clusters)):
        print(f"End of the control plane's log:\n{log}", file=sys.stderr)
    return code
