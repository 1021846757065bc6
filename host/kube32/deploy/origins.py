"""Keeps two folders on one computer from becoming one project only because they have the same name.

Any clone may change a project, so the cluster does not know its folder. This computer records it instead, in a
file that is named after one of the project's objects.
"""

import hashlib
import os
from contextlib import suppress
from pathlib import Path

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.deploy.consents import Consent
from kube32.deploy.plan import Plan
from kube32.model.objects import Obj, uid_of
from kube32.model.projects import project_of
from kube32.operations import objects
from kube32.system.disk import write_atomic
from kube32.system.files import make_private_folder
from kube32.system.home import state_folder


def _file_of(obj: Obj) -> Path:
    """An object can pass to another project, which the record is not about."""
    key = f"{project_of(obj)} {uid_of(obj)}"
    return state_folder() / "folders" / hashlib.sha256(key.encode()).hexdigest()[:32]


def _records(plan: Plan) -> dict[Path, list[Path]]:
    """The recorded folders, by the file that has them. A zero byte separates them there."""
    found = {}
    for obj in plan.inventory.objects:
        if project_of(obj) == plan.project:
            with suppress(OSError):
                names = _file_of(obj).read_bytes().split(b"\0")
                found[_file_of(obj)] = [Path(os.fsdecode(name)) for name in names]
    return found


def check(plan: Plan, folder: Path) -> None:
    """Raises UserError if the project was deployed only from other folders, of which one still exists."""
    known = _existing(_records(plan))
    if known and not any(other.samefile(folder) for other in known):
        raise UserError(
            f"project {plan.project} was deployed from another folder, {known[0]}. If this is a copy of it, "
            f'add {Consent.SAME_PROJECT} once. Otherwise give it its own "name: NAME" in devices.yaml',
            1,
        )


def _existing(records: dict[Path, list[Path]]) -> list[Path]:
    return [folder for folders in records.values() for folder in folders if folder.is_dir()]


async def record(cluster: Cluster, plan: Plan, folder: Path) -> None:
    """Call it once the plan is carried out. If it fails, only the check is lost."""
    earlier = _records(plan)
    folders = dict.fromkeys([*_existing(earlier), folder])
    if list(earlier.values()) == [list(folders)] and not (plan.deleted or plan.deleted_others):
        return
    manifests = [*(step.manifest for step in plan.steps), *([plan.main.manifest] if plan.main else ())]
    own = next((manifest for manifest in manifests if project_of(manifest) == plan.project), None)
    with suppress(ApiError, OSError):
        for file in earlier:
            file.unlink()
        if own and (stored := await objects.stored(cluster, own)):
            make_private_folder(_file_of(stored).parent)
            write_atomic(_file_of(stored), b"\0".join(map(os.fsencode, folders)))
