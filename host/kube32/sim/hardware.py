"""--hardware and --sim-i2c: gives a simulated node a board."""

from kube32.boards import catalog, limits
from kube32.console.errors import UserError
from kube32.contract import NAMES, hardware, text
from kube32.hardware.board import Board
from kube32.hardware.discovery import default_scan
from kube32.hardware.errors import InputError
from kube32.kubelet.node.status import NodeOptions
from kube32.model.hardware.layout import Layout
from kube32.model.hardware.parts import from_option
from kube32.sim.options import NodeFlags


def add_board(options: NodeOptions, flags: NodeFlags) -> None:
    """Labels and resources that the user gave take precedence. Raises UserError."""
    if not flags.hardware:
        raise UserError("--sim-i2c needs --hardware")
    layout = layout_of(flags.hardware)
    options.hardware = Board(layout)
    try:
        listed = from_option(flags.i2c_parts)
        for name, definition in listed.items():
            options.hardware.parts.define(name, definition)
    except (ValueError, InputError) as error:
        raise UserError(f"--sim-i2c: {error}") from None
    options.hardware.default_scan = default_scan(listed)
    options.resources = {
        name: str(count) for name, count in layout.capacity(options.pods).items()
    } | options.resources
    options.capabilities = tuple(dict.fromkeys([*layout.capabilities, *options.capabilities]))
    options.labels = {
        NAMES.label_board: layout.label,
        hardware.NAMES.label_simulator: "true",
    } | options.labels
    options.annotations[NAMES.ann_hardware] = layout.offer


def use_real_limits(options: NodeOptions, *, is_worker: bool) -> None:
    assert options.hardware is not None
    real = options.hardware.real_limits = limits.named(options.hardware.layout.name, is_worker=is_worker)
    if real:  # the scheduler then prefers other nodes for a pod that the real board could not hold
        options.annotations[NAMES.ann_memory_floor] = str(real.memory_bytes)


def layout_of(name: str) -> Layout:
    """A broken file of another board matters only if no correct file has the name. Raises UserError."""
    name = "devkit" if name == "generic" else name
    own = catalog.user_folder()
    if name in catalog.names(own) and (layouts := catalog.board(name, own).hardware):
        return layouts[0]
    known = catalog.readable_layouts(own)
    known = known if name in known else catalog.layouts(own)
    if name not in known:
        raise UserError(f'--hardware "{name}": {text.hardware.unknown_board(boards=", ".join(known))}')
    return known[name]
