"""What all moves share."""

from dataclasses import dataclass

from kube32.client.events import EventRecorder
from kube32.client.informer import Informer
from kube32.contract import Limits
from kube32.controllers.checkpoint.line import Line, NodeTurns
from kube32.controllers.checkpoint.preparation import Preparation
from kube32.controllers.checkpoint.replacement import Replacements
from kube32.controllers.checkpoint.snapshot import Snapshots
from kube32.controllers.placer import Placer


@dataclass(frozen=True, slots=True)
class Tools:
    """What the steps of a move are made with."""

    preparation: Preparation
    snapshots: Snapshots
    replacements: Replacements
    turns: NodeTurns
    line: Line
    events: EventRecorder
    limits: Limits
    checkpoints: Informer
    placer: Placer
