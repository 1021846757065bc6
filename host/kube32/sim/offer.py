"""What a simulated node offers to pods, from the options of the command line."""

import os
from pathlib import Path
from typing import TYPE_CHECKING

from kube32.api.admission import names
from kube32.console.errors import UserError
from kube32.contract import NAMES, Limits, limits_for
from kube32.hardware import history
from kube32.kubelet.node.status import NodeOptions
from kube32.sim.options import Seat, SimOptions, pairs, quantity
from kube32.system import virtual_time

if TYPE_CHECKING:
    from kube32.boards.limits import BoardLimits

_STORAGE_CAPABILITY = "SD"
Offer = tuple[Seat, NodeOptions]


def offers_of(options: SimOptions) -> list[Offer]:
    """What each node of the process offers. Raises UserError with the flag that is wrong."""
    limits = limits_for(options.profile)
    offers = [(seat, _offer_of(seat, options, limits)) for seat in options.seats]
    if options.node.hardware or options.node.i2c_parts:
        from kube32.sim.hardware import (  # board files need YAML, which is slow to import
            add_board,
            use_real_limits,
        )

        add_board(offers[0][1], options.node)
        if board := offers[0][1].hardware:
            board.flash_storage_bytes = options.node.flash_storage_bytes or 0
            if file := os.environ.get(history.VARIABLE):
                board.keep_history(history.PinHistory(Path(file), offers[0][0].name, board.now_us))
            if virtual_time.current:
                virtual_time.current.before_reports.append(board.apply_timeouts)
                virtual_time.current.connect_board(offers[0][0].name, board.receive_on_uart)
        if options.profile == "laptop":  # any other profile is the user's choice of limits
            use_real_limits(offers[0][1], is_worker=options.worker)
        if board:
            real = board.real_limits
            board.debounced_inputs = (real.limits if real else limits).node_debounced_inputs
    return offers


def real_board(offer: NodeOptions) -> "BoardLimits | None":
    """The physical board that --hardware makes a node stand in for, unless --profile chooses its limits."""
    return offer.hardware.real_limits if offer.hardware else None


def _offer_of(seat: Seat, options: SimOptions, limits: Limits) -> NodeOptions:
    flags = options.node
    for name in flags.capabilities:
        if name not in NAMES.grant_capabilities:
            raise UserError(f'--capability "{name}": give one of {", ".join(NAMES.grant_capabilities)}')
    resources = pairs("--resource", flags.resources)
    for name, amount in resources.items():
        if not name.startswith((NAMES.resource_hardware_prefix, NAMES.resource_esp32_prefix)):
            prefixes = f"{NAMES.resource_hardware_prefix} or {NAMES.resource_esp32_prefix}"
            raise UserError(f'--resource "{name}": the name must begin with {prefixes}')
        quantity("--resource", amount)
    labels = pairs("--label", flags.labels)
    for key, value in labels.items():
        if broken := [*names.qualified_name(key), *names.label_value(value)]:
            raise UserError(f'--label "{key}={value}": {broken[0]}')
    role = NAMES.label_control_plane if seat.first and not options.worker else NAMES.label_worker
    labels = {role: "", **labels}
    for name in resources:
        if broken := names.qualified_name(name):
            raise UserError(f'--resource "{name}": {broken[0]}')
    for name in NAMES.resources_everywhere:
        resources.setdefault(name, str(flags.pods or limits.node_pods))
    memory_bytes = quantity("--memory", flags.memory) if flags.memory else limits.node_memory_bytes
    resources.setdefault(NAMES.resource_psram, str(memory_bytes))
    storage, capabilities = None, list(flags.capabilities)
    if flags.flash_storage_bytes != 0:
        storage = _storage(seat, flags.storage)
        resources.setdefault(NAMES.resource_sd, str(flags.pods or limits.node_pods))
        capabilities.append(_STORAGE_CAPABILITY)
    if flags.i2c:
        resources[NAMES.resource_i2c] = str(flags.i2c)
    return NodeOptions(
        memory_bytes=memory_bytes,
        cpu_millis=quantity("--cpu", flags.cpu, 1000) if flags.cpu else limits.node_cpu_millis,
        pods=flags.pods or limits.node_pods,
        resources=resources,
        capabilities=tuple(dict.fromkeys(capabilities)),
        storage=storage,
        labels=labels,
        node_ip=options.node_ip,
    )


def _storage(seat: Seat, wanted: Path | None) -> Path:
    """The node's own storage: for the first node the whole directory, for each further one a directory inside.

    Without a wish it is in the node's data directory.
    """
    if wanted is None:
        return seat.directory / "storage"
    part = wanted if seat.first else wanted / seat.name
    for place in (wanted, part):
        try:
            # Not those above it: they are missing if the name is mistyped.
            place.mkdir(exist_ok=True, mode=0o700)
        except FileExistsError:
            raise UserError(f"--storage {place} is not a directory") from None
        except OSError as error:
            raise UserError(f"--storage {place}: {error.strerror}") from None
    return part
