"""The release of this program, read once, so that an update of its files does not change it."""

from importlib.metadata import version

VERSION = version("kube32")
