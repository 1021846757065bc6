"""Refuses a control plane or a node outside the version window, and names the update."""

from kube32 import __version__
from kube32.client.api import ApiClient
from kube32.client.releases import control_plane_version
from kube32.console.errors import UserError
from kube32.model.needs import runs_firmware
from kube32.model.objects import Obj, name_of
from kube32.model.releases import is_behind, node_version


async def check_control_plane(client: ApiClient) -> str:
    """Returns its version, or "" if that is unknown. Raises UserError."""
    version = await control_plane_version(client)
    if is_behind(version, __version__):
        raise UserError(
            f"the control plane runs {version}, which is too old for this command of {__version__}; "
            "run kube32-build update NODE for a board, or restart its kube32-sim with this release",
            1,
        )
    if is_behind(__version__, version):
        raise UserError(
            f"the control plane runs {version}, and this computer {__version__}; upgrade Kube32 here", 1
        )
    return version


def check_node(node: Obj, control_plane: str) -> None:
    """`control_plane` is its version. Raises UserError."""
    name, version = name_of(node), node_version(node)
    if is_behind(version, __version__) or is_behind(version, control_plane):
        raise UserError(f"node {name} runs {version}; {update_of(node)}", 1)
    if is_behind(control_plane, version):
        raise UserError(
            f"node {name} runs {version}, and the control plane {control_plane}; update that first", 1
        )
    if is_behind(__version__, version):
        raise UserError(
            f"node {name} runs {version}, and this computer {__version__}; upgrade Kube32 here", 1
        )


def update_of(node: Obj) -> str:
    """What brings a node to a newer release."""
    if runs_firmware(node):
        return f"run kube32-build update {name_of(node)}"
    return "restart its kube32-sim with a newer release"
