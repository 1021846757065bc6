"""All steps that can follow a state. A step is one atomic write or message.

A lost request is a step that is not taken. A late answer, or a party that hangs and goes on, is a step that comes
after all others.
"""

from collections.abc import Collection, Iterator

from tests.model.rules import RULES
from tests.model.state import EMPTY, NAMES, Node, State

Steps = Iterator[tuple[str, State]]
# What may happen beside moves: deaths, late requests, deleted Nodes, deleted pods, lost nodes, a control plane that has
# no space for a snapshot, nodes that restart without their control plane.
FAULTS = frozenset({"deaths", "late", "nodes", "pods", "losses", "full", "offline"})
_SERVING = ("up", "cut", "offline")


class Machine:
    """The protocol, without some of its rules. `deaths`: how many parties may be down at the same time.

    `durable`: the control plane's snapshots survive its death. `losses` collects in which cases the state may go.
    """

    def __init__(
        self,
        without: Collection[str] = (),
        faults: Collection[str] = FAULTS,
        deaths: int = 1,
        durable: bool = False,
    ) -> None:
        self._rules = RULES.keys() - set(without)
        self._faults = faults
        self._deaths = deaths
        self._durable = durable
        self.losses: set[str] = set()

    def own_steps(self, state: State) -> Steps:
        """What the parties do by themselves, recoveries included."""
        yield from self._controller(state)
        for number, node in enumerate(state.nodes):
            if node.power == "up":
                yield from self._kubelet(state, number, node)
            if node.instance == "runs" and node.power in _SERVING and state.exists:
                yield f"{NAMES[number]}: the pod answers a call", self._serve(state, number, node)
            yield from self._time(state, number, node)

    # --- the control plane: "The controller's rule" ---

    def _controller(self, state: State) -> Steps:
        if state.moving and not state.on_its_way:
            why = "the pod has started" if state.origin == "move" else "failed, cancelled, or the pod is gone"
            yield f"controller: W4, the move is over ({why})", self._end(state)
        if state.moving and state.started and state.origin != "move" and state.bound == state.source:
            yield from self._send(state)
        if state.moving and state.on_its_way and not state.data:
            yield from self._ask_again(state)
        if state.moving and state.on_its_way and state.bound is None and state.data:
            yield from self._free_copies(state)
        yield from self._undo(state)
        for number, node in enumerate(state.nodes):
            if state.exists and state.bound is None and node.ready:
                yield f"scheduler: binds the pod to {NAMES[number]}", state._replace(bound=number)
        if state.data and not state.moving:
            yield "the Checkpoint is deleted, and its data with it", state._replace(data="")
        if "losses" in self._faults and state.bound is not None and state.started:
            yield from self._recover(state, state.bound)

    def _send(self, state: State) -> Steps:
        """Steps 3 and 4: the snapshot, and W2."""
        source = state.nodes[state.source]
        kept = _is_kept(source)
        if "store" in self._rules and kept and source.power == "up" and not (state.data and state.same_run):
            late = "open-only" not in self._rules
            stored = state._replace(data=source.value, same_run=True, late=late)
            yield "controller: stores the snapshot", stored
        fits = state.data and (state.same_run or "same-run" not in self._rules)
        if fits or (kept and "store" not in self._rules):
            yield "controller: W2, binds the pod to the target", state.replaced(1 - state.source, "move")
            yield "controller: W2, the pod waits until a node has room", state.replaced(None, "move")

    def _free_copies(self, state: State) -> Steps:
        """The pod waits for a node, and may do so for long: its source need not keep it."""
        if self._durable or "lasts" not in self._rules:
            first, second = (n._replace(held="former") if n.held else n for n in state.nodes)
            freed = self._count(state, state._replace(nodes=(first, second)), state.grief)
            yield "controller: Saved, copies may go", freed

    def _ask_again(self, state: State) -> Steps:
        source = state.nodes[state.source]
        if source.power != "up" or "ask-source" not in self._rules:
            return
        if _is_kept(source):
            yield "controller: stores the snapshot again", state._replace(data=source.value)
        else:
            afresh = self._count(state, state.replaced(state.bound, ""), state.grief)
            yield "controller: nobody has the state any more, the pod starts afresh", afresh

    def _undo(self, state: State) -> Steps:
        """W2 again: after a cancel, a failure or too long a time, none of which the machine needs to know."""
        here = state.bound
        if not state.exists or state.started or here is None:
            return
        if not state.moving and state.nodes[here].ready:
            return
        home = state.source if state.moving and here != state.source else None
        if home is not None and not state.nodes[home].ready:
            home = None
        back = self._count(state, state.replaced(home, state.origin), state.grief)
        where = "where the scheduler wants" if home is None else "to its source"
        if "open-until-run" not in self._rules:
            back = self._end(back)
        yield f"controller: W2, the pod does not start or the move is cancelled: {where}", back

    def _recover(self, state: State, here: int) -> Steps:
        """Pods with a checkpoint interval, whose node has restarted or is lost."""
        node = state.nodes[here]
        if node.power == "up" and node.instance == "none":
            yield "controller: W2 for a pod that its node has lost", state.replaced(here, "periodic")
        if not node.ready and self._is_silent(node):
            self.losses.add("a node is lost: its pods go on from their latest periodic checkpoint")
            elsewhere = state.replaced(None, "periodic")._replace(grief="lost")
            yield "controller: W2, the node is lost and the pod starts elsewhere", elsewhere

    def _end(self, state: State) -> State:
        """W4. Whatever is held for this Checkpoint is held for a former one from now on."""
        if "uid" in self._rules:
            first, second = (n._replace(held="former") if n.held else n for n in state.nodes)
            state = state._replace(nodes=(first, second))
        state = state._replace(moving=False, origin="" if state.started else state.origin)
        if state.origin == "move":  # ended too early
            return state
        return state._replace(source=0, same_run=False, data="old" if state.data else "")

    # --- the kubelet: "The kubelet's rules", the same at source and target ---

    def _kubelet(self, state: State, number: int, node: Node) -> Steps:
        name, here = NAMES[number], state.exists and state.bound == number
        over = node.held != "present" or not state.moving
        if node.instance == "frozen":
            yield from self._look(state, number, node, over)
        if node.instance == "none":
            if here:
                yield from self._start(state, number)
        elif not node.owns:
            if node.instance == "frozen" and here and not over and state.on_its_way:
                again = state.with_node(number, instance="restored", owns=True)
                yield f"{name}: the pod is back, its copy becomes it", again
            elif node.instance == "restored" and not over:
                kept = state.with_node(number, instance="frozen")
                yield f"{name}: the pod was taken elsewhere, its copy is kept", kept
            elif node.instance != "frozen" or over or here or "keep" not in self._rules:
                yield (
                    f"{name}: drops an instance that is not the pod any more",
                    state.with_node(number, **EMPTY),
                )
        elif node.instance == "restored":
            yield from self._report_start(state, number)
        elif self._is_asked(state, number) and node.held != "present":
            looked = "" if "one-at-a-time" in self._rules else node.looked
            frozen = state.with_node(number, instance="frozen", held="present", looked=looked)
            yield f"{name}: freezes the pod for the move", frozen

    def _is_asked(self, state: State, number: int) -> bool:
        """Whether POST /checkpoint may come."""
        return state.moving and number == state.source and state.started and state.origin != "move"

    def _look(self, state: State, number: int, node: Node, over: bool) -> Steps:
        """Two reads, then the thaw. Between them the facts may change."""
        name = NAMES[number]
        first, second = ("over", "here") if "order" in self._rules else ("here", "over")
        facts = {"over": over, "here": node.owns}
        if "look" in self._rules and not node.looked and node.owns and facts[first]:
            yield f"{name}: looks, and reads '{first}'", state.with_node(number, looked=first)
        if node.looked == first and facts[second]:
            yield f"{name}: looks on, and reads '{second}'", state.with_node(number, looked="both")
        if node.looked == "both":
            yield f"{name}: thaws the pod", state.with_node(number, instance="runs", held="", looked="")

    def _start(self, state: State, number: int) -> Steps:
        """A pod that is bound here and has no instance."""
        value, how = "fresh", "there are no data, the pod starts afresh"
        if state.started:
            how = "starts the pod afresh, since it has run here before"
        elif state.origin == "periodic":
            how = "restores the latest periodic checkpoint"
        elif state.origin == "move" and state.data:
            value, how = state.data, "restores the pod"
        elif state.origin == "move" and "ask-source" in self._rules:
            return  # 503, until the control plane has the data again
        restored = state.with_node(number, instance="restored", value=value, owns=True)
        yield f"{NAMES[number]}: {how}", restored

    def _report_start(self, state: State, number: int) -> Steps:
        name = NAMES[number]
        if not state.started:
            yield f"{name}: W3, the answer is under way", state._replace(started=True)
        if state.started or "start-first" not in self._rules:
            serving = state.with_node(number, instance="runs", held="")
            grief = "" if state.grief == "hit" else state.grief
            yield f"{name}: the pod serves", serving._replace(same_run=False, late=False, grief=grief)

    def _serve(self, state: State, number: int, node: Node) -> State:
        """A call changes the pod's state, so every other copy is superseded. Here the checker looks."""
        other = state.nodes[1 - number]
        if other.instance == "runs" and other.power in _SERVING:
            return state._replace(broken="two instances serve at the same time")
        if node.value == "old":
            return state._replace(broken="a superseded copy serves")
        if node.value != "new" and state.grief != "lost":
            return state._replace(broken="the state is lost")
        after = state.with_node(number, value="new")
        if other.value:
            after = after.with_node(1 - number, value="old")
        return after._replace(data="old" if state.data else "", grief="")

    def _is_silent(self, node: Node) -> bool:
        """Whether the node may count as lost: by then it has stopped its pods."""
        return node.power in ("dead", "hung", "fenced", "offline") or (
            node.power == "cut" and "fence" not in self._rules
        )

    def _time(self, state: State, number: int, node: Node) -> Steps:
        """Leases run out, and nodes come back. One that hung looks at its Lease before the first call."""
        name = NAMES[number]
        if node.power == "cut":
            yield f"{name}: cannot renew its Lease, stops its pods", state.with_node(number, power="fenced")
        if node.ready and self._is_silent(node):
            yield f"controller: {name} is not Ready any more", state.with_node(number, ready=False)
        if node.power != "up" or not node.ready:
            superseded = node.instance == "runs" and not node.owns and node.power != "up"
            dropped = EMPTY if superseded and "fence" in self._rules else {}
            back = state.with_node(number, **dropped, power="up", ready=True)
            yield f"{name}: is back", back.with_node(number, looked="") if "anew" in self._rules else back

    # --- what users ask for, and what may go wrong ---

    def mishaps(self, state: State) -> Steps:
        """What nobody may count on: requests of users, and faults."""
        here, down = state.bound, sum(node.power != "up" for node in state.nodes)
        if state.started and not state.moving and here is not None and all(n.ready for n in state.nodes):
            asked = state._replace(moving=True, source=here, data="")
            yield f"a user moves the pod off {NAMES[here]}", asked
        if "deaths" in self._faults and down < self._deaths and not self._durable:
            started = state.started and ("durable-start" in self._rules or state.origin != "move")
            reborn = self._count(state, state._replace(data="", started=started), "hit")
            yield "the control plane dies and starts again", reborn
        if "full" in self._faults:
            yield from self._wait_with_source(state)
        if state.late and not state.moving and here is not None:
            yield "a request to replace the pod is carried out late", state.replaced(1 - here, "move")
        for number, node in enumerate(state.nodes):
            if node.power == "up":
                yield from self._node_mishaps(state, number, node, down < self._deaths)
            elif "offline" in self._faults:
                yield from self._restart_offline(state, number, node)
        if state.exists and "pods" in self._faults:
            yield "a user deletes the pod", state.replaced(None, "")._replace(exists=False, grief="")

    def _restart_offline(self, state: State, number: int, node: Node) -> Steps:
        """A node that has saved its pods and stopped is "hung": it has its instance and does nothing."""
        name = NAMES[number]
        if node.power == "offline":
            yield f"{name} dies", self._die(state, number)
            yield f"{name} saves the pod and stops", state.with_node(number, power="hung")
        must_wait = {
            "resume-unheld": node.instance == "frozen",
            "resume-started": node.instance == "restored",
            "resume-unguarded": "losses" in self._faults,  # the pod has a checkpoint interval
        }
        waits = any(applies and rule in self._rules for rule, applies in must_wait.items())
        if node.power == "hung" and node.instance != "none" and not waits:
            resumed = state.with_node(number, power="offline", instance="runs", held="", looked="")
            yield f"{name} restarts without its control plane and resumes the pod", resumed

    def _wait_with_source(self, state: State) -> Steps:
        """No node has room for the pod, nor the control plane for its snapshot. That counts as a death."""
        source = state.nodes[state.source]
        asked = state.moving and state.started and state.origin != "move" and state.bound == state.source
        if asked and _is_kept(source) and source.power == "up" and not state.data:
            waiting = state.replaced(None, "move")._replace(grief=state.grief or "hit")
            yield "controller: W2, the pod waits, and its source alone has its state", waiting

    def _node_mishaps(self, state: State, number: int, node: Node, may_die: bool) -> Steps:
        name = NAMES[number]
        if may_die and "deaths" in self._faults:
            yield f"{name} dies", self._die(state, number)
            yield f"{name} hangs", state.with_node(number, power="hung")
            yield f"{name} is cut off", state.with_node(number, power="cut")
        if node.instance == "runs" and node.owns and "late" in self._faults:
            held = "present" if state.moving and number == state.source else "former"
            frozen = state.with_node(number, instance="frozen", held=held)
            yield f"{name}: a request to freeze the pod comes late or twice", frozen
        if node.ready and "nodes" in self._faults:
            taken = state.bound == number and not state.started and "gc-waits" not in self._rules
            broken = "the pod on its way is deleted with its Node" if taken else ""
            yield f"a user deletes Node {name}", state.with_node(number, ready=False)._replace(broken=broken)

    def _die(self, state: State, number: int) -> State:
        dead = state.with_node(number, power="dead", **EMPTY)
        if state.bound != number or not state.started:
            return self._count(state, dead, "hit")
        self.losses.add("the node dies that runs the pod, or that it is still bound to")
        return dead._replace(grief="lost")

    def _count(self, before: State, after: State, grief: str) -> State:
        """Whether somebody who can be asked still has the state of a pod on its way."""
        if not before.exists or after.started or before.grief == "lost" or before.origin != "move":
            return after
        copies = [n for n in after.nodes if n.value == "new" and (n.owns or n.held == "present")]
        if copies or after.data == "new":
            return after._replace(grief=grief)
        if before.grief != "hit":
            return after._replace(broken="a pod on its way loses its state, with one death at most")
        self.losses.add("source and control plane both die before the pod has started")
        return after._replace(grief="lost")


def _is_kept(node: Node) -> bool:
    return node.held == "present" and node.instance in ("frozen", "restored")
