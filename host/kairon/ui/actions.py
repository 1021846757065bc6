"""What the dashboard's buttons do. They use kaironctl's code, and so its checks."""

import shlex
from collections.abc import Mapping

from kairon.ctl import machines, migrations, snapshots, tickets
from kairon.ctl.cluster import Cluster
from kairon.ctl.errors import CtlError
from kairon.kinds.machine import has_own_disk
from kairon.kinds.tables import MACHINE, RESTORE
from kube32.client.objects import status_of

_POWER = {"start": "Running", "pause": "Paused", "halt": "Halted", "stop": "Stopped"}


async def perform(cluster: Cluster, action: str, name: str, form: Mapping[str, str]) -> str:
    """Acts on an object and returns the text to show, if any. Raises CtlError, ApiError, OSError or ValueError."""
    match action:
        case _ if action in _POWER:
            if action == "stop" and form["discard"] != "yes" and has_own_disk(await cluster.machine(name)):
                raise CtlError(
                    f"machine {name} was not stopped, because that deletes its local disk: "
                    "use Halt to keep the disk, or reload the page and confirm Stop",
                    status=409,
                )
            patch = machines.power_patch(_POWER[action], action == "stop" and form["discard"] == "yes")
            await cluster.client.patch(MACHINE, name, patch, cluster.namespace)
        case "migrate":
            await migrations.migrate(
                cluster, name, {"strategy": form["strategy"], "targetNode": form["node"]}, 0
            )
        case "cancel":
            await migrations.cancel(cluster, name)
        case "recover":
            if not form["action"]:
                raise CtlError("choose a recovery action")
            await migrations.recover(cluster, name, form["action"], form["diagnosis"], form["reason"])
        case "snapshot":
            accepted = form.get("withoutLocalDisk") == "yes"
            await snapshots.snapshot(cluster, name, form["name"], "", 0, without_local_disk=accepted)
        case "restore":
            if await snapshots.restore(cluster, name, form["claim"], form["volume"], 30):
                restore = await cluster.get(RESTORE, form["claim"])
                raise CtlError(
                    status_of(restore).get("message")
                    or "the restore has not finished yet; check it with kubectl get machinesnapshotrestores"
                )
            return f"PersistentVolumeClaim {form['claim']} was created."
        case "evacuate":
            await migrations.evacuate(cluster, name, 0)
        case "uncordon":
            await cluster.client.patch("Node", name, {"spec": {"unschedulable": None}})
        case _:
            return await _relayed(cluster, action, name, form)
    return ""


async def _relayed(cluster: Cluster, action: str, name: str, form: Mapping[str, str]) -> str:
    if action == "logs":
        async with tickets.request(cluster, "GET", "logs", name, params={"lines": "500"}) as response:
            return await response.text(errors="replace") or "The machine has no console output."
    if action == "exec":
        path, *arguments = shlex.split(form["command"]) or [""]
        done = await tickets.call(
            cluster, "POST", "exec", name, admin=True, json={"path": path, "args": arguments}
        )
        return f"{done['stdout']}{done['stderr']}[exit code {done['exit_code']}]"
    if action != "state":
        raise CtlError(
            f'unknown action "{action}": expected {", ".join(_POWER)}, migrate, cancel, recover, snapshot, '
            "restore, evacuate, uncordon, logs, exec, state, console or vnc"
        )
    if form["action"] not in ("list", "save", "restore", "delete"):
        raise CtlError(f'invalid state operation "{form["action"]}": expected list, save, restore or delete')
    if form["action"] != "list":
        await tickets.call(cluster, "POST", f"states/{form['action']}", name, json={"tag": form["tag"]})
    tags = [item["tag"] for item in (await tickets.call(cluster, "GET", "states", name))["items"]]
    return f"Saved states: {', '.join(tags) or 'none'}"
