"""What the machine knows: two nodes S and T, one pod that moves between them, and the present Checkpoint."""

from typing import Any, NamedTuple

NAMES = "ST"


class Node(NamedTuple):
    """A node, and the one instance of the pod that it may have."""

    # up, dead, hung, cut (off the network), fenced (cut, and its pods are stopped), offline (restarted while cut)
    power: str = "up"
    ready: bool = True  # as the control plane sees it
    instance: str = "none"  # none, runs, frozen, restored (does not serve yet)
    value: str = ""  # the instance's state: new (what clients saw last), old (superseded), fresh
    owns: bool = False  # the instance has the uid of the Pod in the store
    held: str = ""  # for which Checkpoint it is frozen: the present one, a former one
    looked: str = ""  # what a look has read so far: over (the Checkpoint), here (the Pod), both


EMPTY = {"instance": "none", "value": "", "owns": False, "held": "", "looked": ""}


class State(NamedTuple):
    """Pod and Checkpoint are durable, `data` is the control plane's memory, the last three fields are the checker's."""

    nodes: tuple[Node, Node] = (Node(instance="runs", value="new", owns=True), Node())
    # The Pod: is it there, its node, where its first run gets the state from (move, periodic), has that run begun?
    exists: bool = True
    bound: int | None = 0
    origin: str = ""
    started: bool = True
    # The Checkpoint: is the move open, and off which node? Its data, and whether the Pod is still in their run.
    moving: bool = False
    source: int = 0
    data: str = ""
    same_run: bool = False
    # A request to replace the pod, as it is now, is still under way.
    late: bool = False
    # What may have cost the state: "hit" (one death on the way), "lost" (a loss that the page names).
    grief: str = ""
    broken: str = ""

    @property
    def on_its_way(self) -> bool:
        """Whether the pod was replaced for a move and has not started since."""
        return self.exists and self.origin == "move" and not self.started

    def with_node(self, number: int, **changes: Any) -> "State":
        """The state with one node changed."""
        node = self.nodes[number]._replace(**changes)
        return self._replace(nodes=(self.nodes[0], node) if number else (node, self.nodes[1]))

    def replaced(self, to: int | None, origin: str) -> "State":
        """After W2: with the new uid no instance is the pod's any more."""
        first, second = (node._replace(owns=False) for node in self.nodes)
        return self._replace(
            nodes=(first, second), bound=to, origin=origin, started=False, same_run=False, late=False
        )

    @property
    def is_good(self) -> bool:
        """Whether all is at rest: the pod serves once, with its state, and nobody holds anything else."""
        if self.moving or self.data or any(n.power != "up" or not n.ready for n in self.nodes):
            return False
        left = [(n.instance, n.value) for n in self.nodes if n.instance != "none"]
        return left == ([("runs", "new")] if self.exists else [])
