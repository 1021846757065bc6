"""Names that both implementations use (annotations, labels, users, headers), from resources.yaml: `NAMES.ann_topics`.

names.pyi tells editors and mypy which there are; `make format` writes it.
"""

from types import SimpleNamespace

from kube32.contract.data import load


class Names(SimpleNamespace):
    """The names, as attributes."""


NAMES = Names(**load("resources.yaml")["names"])
