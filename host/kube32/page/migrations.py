"""Converts the history that the stored page of an earlier release reports."""

from kube32.model.objects import Obj


def current_legend(legend: Obj) -> Obj:
    """A page of 0.6.0 has no `keepsSeries`. That release chose other series, so the next page must keep them."""
    return {"keepsSeries": True} | legend
