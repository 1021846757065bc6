"""The released import path of `default` and `qos_class`."""

from kube32.api.admission import default, qos_class

__all__ = ["default", "qos_class"]
