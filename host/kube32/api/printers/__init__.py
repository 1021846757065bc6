"""Computes the cells of tables that `kubectl get` shows, with the same texts as kube-apiserver's printers.

A printer gets the object and the current time (seconds since 1970). Clients write the objects, so every printer
must handle any structure and print missing values like Kubernetes.
"""

from kube32.api.printers import network, nodes, objects, pods, workloads
from kube32.api.printers.base import Cell, Printer, age, since
from kube32.api.printers.workloads import selector_text
from kube32.model.objects import Obj

__all__ = ["PRINTERS", "Cell", "Printer", "age", "row_conditions", "selector_text", "since"]

PRINTERS: dict[str, Printer] = {
    "age": age,
    **pods.PRINTERS,
    **nodes.PRINTERS,
    **workloads.PRINTERS,
    **network.PRINTERS,
    **objects.PRINTERS,
}


def row_conditions(kind: str, obj: Obj) -> list[dict[str, str]]:
    """Returns the conditions of a Table row: a pod that has ended is marked Completed."""
    return pods.row_conditions(obj) if kind == "Pod" else []
