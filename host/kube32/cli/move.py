"""The command `kube32-cli move`."""

import time
from collections.abc import Sequence

import click

from kube32.cli.options import output_option, pairs, wants_json
from kube32.client.cluster import Cluster, run_in_cluster
from kube32.console.errors import UserError
from kube32.console.output import print_json
from kube32.model.objects import Obj
from kube32.operations.names import plain_name

_EXPLAIN_AFTER_S = 1.0


@click.command()
@click.argument("pod")
@click.option("--to", default="", metavar="NODE", help="Target node (default: chosen by the scheduler).")
@click.option(
    "--selector",
    multiple=True,
    metavar="KEY=VALUE",
    help="Label that the target node must have; repeatable.",
)
@click.option(
    "--dry-run",
    is_flag=True,
    help="Show which nodes are eligible, and why the others are not, without migrating.",
)
@click.option("--cancel", is_flag=True, help="Cancel the pod's migration and roll it back.")
@output_option
@click.pass_context
def move(
    context: click.Context,
    pod: str,
    to: str,
    selector: Sequence[str],
    dry_run: bool,
    cancel: bool,
    output: str,
) -> None:
    """Live-migrate a pod to another node.

    Waits for the migration and exits with 1 if it fails. POD may be a Deployment with one pod. Ctrl-C offers
    to cancel.
    """
    from kube32.operations.migration import moving
    from kube32.operations.pods import find_pod

    async def verb(cluster: Cluster) -> int:
        as_json = wants_json(output)
        labels = pairs(selector, "--selector")
        if to and labels:
            raise UserError("give --to or --selector, not both")
        if cancel and (to or labels or dry_run):
            raise UserError("--cancel cannot be combined with --to, --selector or --dry-run")
        target: Obj = {"nodeSelector": labels} if labels else {}
        if to:
            target = {"nodeName": plain_name("Node", to)}
        found = await find_pod(cluster, pod)
        if dry_run:
            answer = await moving.could_move(cluster, found, target)
            print_json(answer) if as_json else moving.show(answer)
            return 0 if answer["canMove"] else 1
        if cancel:
            result = await moving.cancel(cluster, found)
            done = result["status"]["phase"] == "Failed"
            words = f"the migration of pod {found} was cancelled"
        else:
            result = await _move(cluster, found, target, quiet=as_json)
            done = result["status"]["phase"] == "Completed"
            words = result["status"].get("message") or f"pod {found} migrated"
        if as_json:
            print_json(result)
        elif done:
            print(words)
        else:
            raise UserError(moving.failure(found, result, cancel=cancel), 1)
        return 0 if done else 1

    run_in_cluster(context.obj, verb)


async def _move(cluster: Cluster, pod: str, target: Obj, *, quiet: bool) -> Obj:
    import asyncio

    from kube32.operations.migration import moving

    if quiet:
        return await moving.move(cluster, pod, target, None)
    progress = _Progress()

    async def explain_wait() -> None:
        await asyncio.sleep(_EXPLAIN_AFTER_S)
        if progress.phase == "Pending" and await moving.may_be_board(cluster, target):
            progress.explain()

    explaining = asyncio.create_task(explain_wait())
    try:
        return await moving.move(cluster, pod, target, progress)
    finally:
        explaining.cancel()


class _Progress:
    """Prints a line for each phase."""

    def __init__(self) -> None:
        self._begun = time.monotonic()
        self.phase = "Pending"

    def explain(self) -> None:
        if self.phase == "Pending":
            click.echo(
                "A board loads the pod's module first, which can take 15 s for Python. The pod keeps running.",
                err=True,
            )

    def __call__(self, current: Obj) -> None:
        status = current.get("status", {})
        self.phase = status.get("phase", "Pending")
        target = status.get("targetNode")
        where = f" {status.get('nodeName', '?')} -> {target}" if target else ""
        ms = (time.monotonic() - self._begun) * 1000
        print(f"{ms:6.0f} ms  {self.phase}{where}", flush=True)
