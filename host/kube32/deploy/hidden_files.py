"""Warns of each changed data file that the program will not read, because it has stored a file of that name."""

from collections.abc import Iterator, Mapping

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.controllers.claims.facts import holder_of
from kube32.deploy import files as deploy_files
from kube32.deploy.plan import Plan
from kube32.model.objects import spec_of
from kube32.operations.node_folder import NodeFolder
from kube32.operations.programs import plain_program
from kube32.system import shell


async def warnings(cluster: Cluster, plan: Plan) -> list[str]:
    """There are none if the user may not read the node's storage."""
    main, script = plan.main, plan.program.script if plan.program else None
    files = script.program.settings.files if script else {}
    if not (main and main.restarts and files and (claims := deploy_files.claims_in(main.after))):
        return []
    from kube32.project.python.programs import program_of  # slow to import
    from kube32.python.packing import archive

    found = []
    try:
        claim = await cluster.found("PersistentVolumeClaim", claims[0]) or {}
        if not (volume := spec_of(claim).get("volumeName")) or plan.inventory.is_down(holder_of(claim)):
            return []
        deployed = await plain_program(cluster, program_of(main.before)) if main.before else ""
        stored = NodeFolder(cluster, holder_of(claim), f"volumes/{volume}")
        used = NodeFolder(cluster, main.node or stored.node, stored.path)  # a move copies the files
        for name in _changed(files, archive.data_in(deployed or "")):
            if await _has_other_copy(stored, name, files[name]):
                found.append(
                    f"the program will not read the deployed {name}, because it has stored its own copy; "
                    f"to delete that copy: kubectl delete --raw {shell.quote(used.url(name))}"
                )
    except ApiError, OSError:
        return found
    return found


def _changed(files: Mapping[str, bytes], deployed: bytes) -> Iterator[str]:
    """`deployed` has the earlier files one after another. A file that was cut short also changes its neighbors."""
    if b"".join(files.values()) == deployed:
        return
    kept = [content if content in deployed else b"" for content in files.values()]
    for index, (name, content) in enumerate(files.items()):
        with_neighbors = b"".join([*kept[max(index - 1, 0) : index], content, *kept[index + 1 : index + 2]])
        lost_start = index == 0 and not deployed.startswith(content)
        lost_end = index == len(files) - 1 and not deployed.endswith(content)
        if not content or with_neighbors not in deployed or lost_start or lost_end:
            yield name


async def _has_other_copy(folder: NodeFolder, name: str, content: bytes) -> bool:
    try:
        return await folder.request("GET", name) != content
    except ApiError as error:
        if not error.is_not_found:
            raise
    return False
