"""Room for a moving pod: it counts at its source, where a copy is kept, and at its target until the move is over."""

from kube32.controllers.bookings import Bookings
from kube32.model.objects import Obj


class Rooms:
    """The rooms that one move has booked."""

    def __init__(self, bookings: Bookings) -> None:
        self._bookings = bookings
        self._tickets: dict[str, str] = {}

    def keep(self, pod: Obj, *nodes: str) -> None:
        """Books room for the pod on these nodes, and on no other."""
        for node in self._tickets.keys() - set(nodes):
            self._bookings.release(self._tickets.pop(node))
        for node in nodes:
            if node and node not in self._tickets:
                self._tickets[node] = self._bookings.book(pod, node)

    def leave(self) -> None:
        """Gives all rooms back."""
        for ticket in self._tickets.values():
            self._bookings.release(ticket)
        self._tickets.clear()
